/** Finds a solution of MIT's Raft lab, and prepares the Go overlay that instruments it. */
import { execFile } from "node:child_process";
import { readdir } from "node:fs/promises";
import { basename, delimiter, join, relative } from "node:path";
import { readFileUpTo } from "@raftarium/system/bounded-files";
import { UnreadableInputError } from "./input.ts";

/** Maps a name from Figure 2 of the Raft paper to its expression in the student's solution. */
export interface LabBinding {
  readonly name: string;
  /** A Go expression, or empty if none was found. */
  readonly expression: string;
  readonly evidence: string;
  readonly isUncertain: boolean;
}

/** The output of the Go program in `helpers/lab`. */
interface Report {
  readonly error: string;
  readonly mapping: readonly LabBinding[] | null;
  readonly hasOverlay: boolean;
  readonly hasDaemons: boolean;
}

export interface LabOptions {
  /** The command that runs the tests, such as `go test -run 3C`. */
  readonly command: readonly string[];
  /** Corrections of the mapping, each as NAME=EXPRESSION. */
  readonly bindings: readonly string[];
  /** The folder with the source of the Go program that instruments the lab. */
  readonly toolFolder: string;
  /** An empty folder for the overlay. */
  readonly workFolder: string;
  readonly signal: AbortSignal;
}

export interface InstrumentedLab {
  readonly mapping: readonly LabBinding[];
  /** The command that runs the instrumented tests, or null if the mapping lacks an essential part. */
  readonly tests: { readonly command: readonly string[]; readonly env: NodeJS.ProcessEnv } | null;
}

/**
 * The folders to search for the Raft package. `make` runs in `src`, and since 2025 the lab's folder
 * is named `raft1`.
 */
const PACKAGE_FOLDERS = [".", "raft1", "raft", "src/raft1", "src/raft"];
/** Matches the imports through which a later lab uses Raft. Until 2024, it imports `raft` itself. */
const RAFT_IMPORT = /["/](raft|raft1|raftapi|rsm|shardgrp)"/;
/** The programs in `src/main` that the labs of 2026 run as nodes, and the paths of their tests. */
const DAEMONS: Readonly<Record<string, RegExp>> = {
  raft1d: /\braft1\b/,
  kvraft1d: /\bkvraft1\b(?!\/rsm)/,
  rsm1d: /\brsm\b|\bkvraft1\/\.{3}/,
  kvsrv1d: /\bshardkv1\b/,
  shardgrp1d: /\bshardkv1\b/,
};
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

const SOURCE_BYTES_MAX = 4 * 1024 * 1024;

async function goFilesIn(folder: string, pattern = /(?<!_test)\.go$/): Promise<readonly string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  return entries
    .filter((entry) => !entry.isDirectory() && pattern.test(entry.name))
    .map(({ name }) => join(folder, name));
}

/** Skips a file that is unreadable or too large to be source code. */
function readAll(files: readonly string[]): string {
  const texts = files.map((file) => {
    try {
      return readFileUpTo(file, SOURCE_BYTES_MAX).toString();
    } catch {
      return "";
    }
  });
  return texts.join("\n");
}

/** Returns the folders in which a later lab in the current folder may have its Raft package. */
async function neighborFolders(): Promise<readonly string[]> {
  const imported = RAFT_IMPORT.exec(readAll(await goFilesIn(".", /\.go$/)))?.[1];
  if (imported === undefined) return [];
  const names = imported === "raft" ? ["raft"] : ["raft1", "raft"];
  return ["..", "../.."].flatMap((parent) => names.map((name) => join(parent, name)));
}

async function findPackage(): Promise<{ readonly folder: string; readonly source: string }> {
  for (const path of [...PACKAGE_FOLDERS, ...(await neighborFolders())]) {
    const folder = join(process.cwd(), path);
    const source = readAll(await goFilesIn(folder));
    if (/^func Make\(/m.test(source) && source.includes('labrpc"')) return { folder, source };
  }
  throw new UnreadableInputError(
    `expected the folder of an MIT Raft lab, found no Go package with func Make and labrpc in ${process.cwd()}. ` +
      "Change to the folder of its tests, such as src/raft1 or src/kvraft1. For another program, add the code that 'raftarium see --helper go' prints.",
  );
}

interface GoOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

/** Runs `go` and returns its output. @throws UnreadableInputError that begins with `failure`. */
function go(args: readonly string[], options: GoOptions, failure: string): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile("go", args, { ...options, maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const message =
        error.code === "ENOENT"
          ? "expected the command 'go' on the PATH, found none. Install Go from https://go.dev/dl/"
          : `${failure}:\n${stderr.trim()}`;
      reject(new UnreadableInputError(message, { cause: error }));
    });
  });
}

/** @throws UnreadableInputError if there is no lab, no Go, or the code does not compile. */
export async function instrumentLab(options: LabOptions): Promise<InstrumentedLab> {
  const { command, bindings, toolFolder, workFolder, signal } = options;
  const { folder, source } = await findPackage();
  // Until 2020 the lab was not a module: it imports "../labrpc", or "labrpc" from its own GOPATH.
  const GOPATH = [join(folder, "../.."), process.env["GOPATH"] ?? []].flat().join(delimiter);
  const mode = source.includes('"../labrpc"')
    ? { GO111MODULE: "off" }
    : source.includes('"labrpc"') && { GO111MODULE: "off", GOPATH };
  // The overlay's keys are physical paths, and Go would prefer a PWD that contains a symlink.
  const plain = { cwd: folder, env: { ...process.env, ...mode, PWD: process.cwd() }, signal };
  const flags = await go(["env", "GOFLAGS"], plain, "expected Go to work in the lab, got");
  const cover = /(?<=^|[\s=])--?cover(?:mode|pkg|profile)?\b(?!=false)/.exec(
    [...command, flags].join(" "),
  );
  if (cover !== null) {
    throw new UnreadableInputError(
      `expected a command without coverage, got ${cover[0]}. Go's coverage tool cannot read the instrumented files, so measure coverage without raftarium.`,
    );
  }
  const tool = ["run", ...(await goFilesIn(toolFolder)), workFolder, join(toolFolder, "tracer")];
  const output = await go([...tool, ...bindings], plain, "expected Go 1.16 or newer to run, got");
  const { error, mapping, hasOverlay, hasDaemons } = JSON.parse(output) as Report;
  if (mapping === null) throw new UnreadableInputError(error);
  if (!hasOverlay) return { mapping, tests: null };

  const overlay = `-overlay=${join(workFolder, "overlay.json")}`;
  // Disable the test cache, which would skip the run, and vet, whose older versions cannot read an
  // overlay.
  const added = [overlay.includes(" ") ? `'${overlay}'` : overlay, "-count=1", "-vet=off"];
  const GOFLAGS = [flags.trim(), ...added].join(" ").trim();
  const env = { ...plain.env, GOFLAGS, RAFTARIUM_LAB: workFolder };
  const isGoTest = /^go(?:\.exe)?$/.test(basename(command[0] ?? "")) && command[1] === "test";
  const build = ["build", ...command.filter((arg) => arg === "-race")];
  await go(
    [...build, "."],
    { ...plain, env },
    "expected the instrumented lab to compile, got these errors. Correct the expression that they " +
      "name with --bind, or add the helper instead (raftarium see --helper go)",
  );
  const src = join(folder, "..");
  // `make` builds the daemons itself, but `go test` would run whichever ones were built last.
  for (const name of hasDaemons && isGoTest ? selectDaemons(src, command) : []) {
    const target = ["-o", join(workFolder, "bin", name), join(src, "main", `${name}.go`)];
    // An unfinished lab must not block the others, and `go test` prints its compile errors anyway.
    await go([...build, ...target], { ...plain, env }, "").catch(() => signal.throwIfAborted());
  }
  const verbose = isGoTest ? command.toSpliced(2, 0, "-v") : command;
  return { mapping, tests: { command: verbose, env } };
}

/** Returns the daemons of the labs that a command's paths name, or else of the current folder's lab. */
function selectDaemons(src: string, command: readonly string[]): readonly string[] {
  for (const paths of [command.filter((arg) => /^\.|\//.test(arg)), ["."]]) {
    const text = paths.map((path) => relative(src, path)).join(" ");
    const names = Object.keys(DAEMONS).filter((name) => DAEMONS[name]!.test(text));
    if (names.length > 0) return names;
  }
  return Object.keys(DAEMONS);
}

/** Formats the mapping, with one line for the fields of each RPC unless one needs attention. */
export function formatLabBindings(mapping: readonly LabBinding[]): string {
  const rpcs = new Map<string, string[]>();
  const rows: (readonly [string, string, string])[] = [];
  for (const { name, expression, evidence, isUncertain } of mapping) {
    const [rpc = "", field] = name.split(".");
    if (field === undefined || isUncertain) {
      rows.push([name, expression || "-", isUncertain ? `UNCERTAIN: ${evidence}` : evidence]);
    } else if (expression !== "") {
      rpcs.getOrInsert(rpc, []).push(`${field}=${expression}`);
    }
  }
  const [nameWidth = 0, valueWidth = 0] = [0, 1].map((column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  );
  return [
    "Raftarium reads your code as follows. Correct a line with --bind NAME=EXPRESSION.",
    ...rows.map(
      ([name, value, why]) => `  ${name.padEnd(nameWidth)}  ${value.padEnd(valueWidth)}  ${why}`,
    ),
    ...[...rpcs].map(([rpc, fields]) => `  ${rpc}: ${fields.join(" ")}`),
  ].join("\n");
}
