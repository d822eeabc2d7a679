/** Finds a solution of MIT's Raft lab, and prepares the Go overlay that instruments it. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile, readdir } from "node:fs/promises";
import { basename, delimiter, join } from "node:path";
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
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

async function goFilesIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  return entries
    .filter((entry) => !entry.isDirectory() && /(?<!_test)\.go$/.test(entry.name))
    .map(({ name }) => join(folder, name));
}

async function findPackage(): Promise<{ readonly folder: string; readonly source: string }> {
  for (const relative of PACKAGE_FOLDERS) {
    const folder = join(process.cwd(), relative);
    const files = await goFilesIn(folder);
    const texts = await Promise.all(files.map((file) => readFile(file, "utf8").catch(() => "")));
    const source = texts.join("\n");
    if (/^func Make\(/m.test(source) && source.includes('labrpc"')) return { folder, source };
  }
  throw new UnreadableInputError(
    `expected the folder of an MIT Raft lab, found no Go package with func Make and labrpc in ${process.cwd()}. ` +
      "Change to src/raft or src/raft1. For another program, add the code that 'raftarium see --helper go' prints.",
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
  const daemon = join(folder, "../main/raft1d.go");
  // `make` builds the daemon itself, but `go test` would run whichever one was built last.
  const target =
    hasDaemons && isGoTest && existsSync(daemon)
      ? ["-o", join(workFolder, "bin/raft1d"), daemon]
      : ["."];
  await go(
    ["build", ...command.filter((arg) => arg === "-race"), ...target],
    { ...plain, env },
    "expected the instrumented lab to compile, got these errors. Correct the expression that they " +
      "name with --bind, or add the helper instead (raftarium see --helper go)",
  );
  const verbose = isGoTest ? command.toSpliced(2, 0, "-v") : command;
  return { mapping, tests: { command: verbose, env } };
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
      rpcs.set(rpc, [...(rpcs.get(rpc) ?? []), `${field}=${expression}`]);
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
