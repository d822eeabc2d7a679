/** The `pnpm simulate:coverage` command, which measures what ordinary seeds execute. */
import { globSync, mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { print, markdownRow, runCommand, parseIntegerOption } from "../../test/support/command.ts";
import { simulateWithOverlay } from "../mutants/ordinary.ts";
import { branchesOf, instrument, type Branch, type FileCoverage } from "./branches.ts";

const USAGE = `usage: pnpm simulate:coverage [options]

Runs \`pnpm simulate\` on instrumented code, and reports the branch coverage of the packages raft,
node, storage, kv and services. Every source file counts, except tests and their helpers. The last
table also omits the files that only serve observers.

  --seeds N    the number of seeds (default 1000)
  --jobs N     the number of seeds to run in parallel (default: number of CPUs)
  --uncovered  also list each branch that was never taken, with its line of source
  --help       show this help

Prints Markdown tables. The exit code is that of \`pnpm simulate\`.
`;

const PACKAGES = ["raft", "node", "state-machine", "storage", "kv", "services", "client-core"];
/** The files that only describe a node to observers, which ordinary seeds do not have. */
const OBSERVERS = [
  "packages/node/src/observations/",
  "packages/state-machine/src/values/display.ts",
  "packages/kv/src/inspect/",
];
const ROOT = realpathSync(join(import.meta.dirname, "../.."));
const SAVE_COUNTS = new URL("save-counts.ts", import.meta.url).href;

interface CoveredFile {
  /** The path relative to the repository. */
  readonly path: string;
  readonly lines: readonly string[];
  readonly branches: readonly Branch[];
}

await runCommand({ usage: USAGE, readOptions, run: async (options) => main(options) });

function readOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: "string", default: "1000" },
      jobs: { type: "string", default: String(availableParallelism()) },
      uncovered: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const seeds = parseIntegerOption("--seeds", values.seeds, 1);
  return { ...values, seeds, jobs: parseIntegerOption("--jobs", values.jobs, 1, 256) };
}

function main({ seeds, jobs, uncovered }: ReturnType<typeof readOptions>): number {
  const patterns = PACKAGES.map((name) => `packages/${name}/src/**/*.ts`);
  const sources = globSync(patterns, { cwd: ROOT })
    .filter((path) => !/\.test\.ts$|\btesting\b/.test(path))
    .toSorted()
    .map((path) => {
      const source = readFileSync(join(ROOT, path), "utf8");
      return { path, lines: source.split("\n"), ...instrument(source, path) };
    });
  const overlay = new Map(
    sources.map(({ path, code }) => [join(ROOT, path), `import "${SAVE_COUNTS}";${code}`]),
  );
  const directory = mkdtempSync(join(tmpdir(), "raftarium-coverage-"));
  process.env["RAFTARIUM_COVERAGE"] = directory;
  try {
    const args = ["--seeds", String(seeds), "--jobs", String(jobs), "--no-shrink"];
    const { status, stdout } = simulateWithOverlay(overlay, args, "inherit");
    if (status !== 0) {
      print(stdout);
      return status ?? 1;
    }
    const threads = readdirSync(directory).map(
      (name) =>
        JSON.parse(readFileSync(join(directory, name), "utf8")) as Record<string, FileCoverage>,
    );
    const files = sources.map(({ path, lines, coverage }) => {
      const runs = threads.flatMap((thread) => thread[path] ?? []);
      return { path, lines, branches: branchesOf(coverage, runs) };
    });
    if (uncovered) printUncovered(files);
    printTables(files);
    return 0;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function printUncovered(files: readonly CoveredFile[]): void {
  for (const { path, lines, branches } of files) {
    for (const { line, label, count } of branches) {
      if (count === 0) print(`${path}:${line} (${label}) ${lines[line - 1]?.trim()}`);
    }
  }
  print("");
}

function printTables(files: readonly CoveredFile[]): void {
  const printTable = (heading: string, prefixes: readonly string[], counted = files): void => {
    print(markdownRow([heading, "branches", "taken", "coverage"]));
    print(markdownRow(["---", "---:", "---:", "---:"]));
    for (const prefix of prefixes) {
      const all = counted.flatMap(({ path, branches }) =>
        path.startsWith(prefix) ? branches : [],
      );
      if (all.length === 0) continue;
      const taken = all.filter(({ count }) => count > 0).length;
      const percent = ((100 * taken) / all.length).toFixed(1);
      print(markdownRow([prefix || "total", String(all.length), String(taken), `${percent} %`]));
    }
    print("");
  };
  printTable(
    "File",
    files.map(({ path }) => path),
  );
  const packages = [...PACKAGES.map((name) => `packages/${name}`), ""];
  printTable("Package", packages);
  printTable(
    "Package without observers",
    packages,
    files.filter(({ path }) => !OBSERVERS.some((prefix) => path.startsWith(prefix))),
  );
}
