/** Selects the source lines that `pnpm stryker` mutates. */
import { execFileSync } from "node:child_process";
import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";

/** The first and the last line of a range. Lines are numbered from 1. */
export type Lines = readonly [first: number, last: number];

export interface Target {
  /** The file's path from the repository's root. */
  readonly file: string;
  /** Absent if the whole file is mutated. */
  readonly lines?: Lines;
}

const TEST_CODE = /\.test\.ts$|\/testing\//;
/**
 * Simulations test these pure packages, and Stryker runs only unit tests, so their false survivors
 * would bury the real ones. For the fuzzer, `pnpm mutants` measures whether it detects bugs.
 */
const TESTED_BY_SIMULATIONS = [
  "simulator",
  "sim-environment",
  "sim-cluster",
  "lessons",
  "machine-testing",
].map((name) => `packages/${name}`);
/** Makes git print moved lines in blue, and the other added lines in green. */
const DIFF = [
  ...["new=green", "newMoved=blue", "frag=normal", "meta=normal", "context=normal"].flatMap(
    (color) => ["-c", `color.diff.${color}`],
  ),
  "diff",
  "--color",
  "--color-moved=blocks",
  "--color-moved-ws=allow-indentation-change",
  "--find-renames",
  "--unified=0",
  "--no-prefix",
  "--no-ext-diff",
  "--ws-error-highlight=none",
];
const GREEN = "\u001B[32m+";
const BLUE = "\u001B[34m+";

/** Returns the folder of the package that contains `path`, such as `packages/raft`. */
export function findPackage(path: string): string {
  return path.split("/").slice(0, 2).join("/");
}

/**
 * Lists the source files of a file, a folder or a line range.
 *
 * @throws Error with a message for the user if the path has no pure source code.
 */
export function resolvePath(root: string, argument: string): Target[] {
  const refuse = (expected: string): Error =>
    new Error(`cannot mutate "${argument}": expected ${expected}`);
  const [name = "", range] = argument.replaceAll("\\", "/").split(/:(.*)/);
  const path = posix.normalize(name);
  if (!existsSync(join(root, path))) {
    throw refuse("a path from the repository's root, such as packages/raft/src/quorum.ts");
  }
  const isFolder = statSync(join(root, path)).isDirectory();
  const found = isFolder ? listFiles(root, path) : [path];
  const files = found.filter((file) => isPureSource(root, file));
  if (files.length === 0) {
    throw refuse("source code of a pure package (see ARCHITECTURE.md), other than its tests");
  }
  if (range === undefined) return files.map((file) => ({ file }));
  if (isFolder) throw refuse("a file before the line range, got a folder");
  const count = readFileSync(join(root, path), "utf8").trimEnd().split("\n").length;
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
  const [first, last] = [Number(from), Number(to)];
  if (first >= 1 && first <= last && last <= count) return [{ file: path, lines: [first, last] }];
  throw refuse(`a line or a range FIRST-LAST within 1-${count}, got "${range}"`);
}

/**
 * Lists the pure source lines that were added or edited since a commit, except those that only moved.
 *
 * @param within limits the result to these targets. Without it, only `TESTED_BY_SIMULATIONS` is left out.
 * @throws Error with a message for the user if the commit does not exist.
 */
export function findChanges(root: string, commit: string, within?: readonly Target[]): Target[] {
  const git = (...args: string[]): string =>
    execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: Infinity, stdio: "pipe" });
  try {
    git("rev-parse", "--verify", "--end-of-options", `${commit}^{commit}`);
  } catch (cause) {
    throw new Error(`cannot read --since: expected a commit, got "${commit}"`, { cause });
  }
  // Code can move here from any package, so the diff covers all of them.
  const changes = readAddedLines(git(...DIFF, commit, "--", "*.ts")).filter(({ file }) =>
    isPureSource(root, file),
  );
  if (within === undefined)
    return changes.filter(({ file }) => !TESTED_BY_SIMULATIONS.includes(findPackage(file)));
  return changes.flatMap(({ file, lines }) =>
    within
      .filter((target) => target.file === file)
      .map(({ lines: [first, last] = lines }): Lines => [
        Math.max(first, lines[0]),
        Math.min(last, lines[1]),
      ])
      .filter(([first, last]) => first <= last)
      .map((overlap) => ({ file, lines: overlap })),
  );
}

function readAddedLines(diff: string): Required<Target>[] {
  const added: { file: string; lines: [number, number] }[] = [];
  let file = "";
  let next = 0;
  for (const line of diff.split("\n")) {
    file = /^\+\+\+ ([\w./-]+)/.exec(line)?.[1] ?? file;
    next = Number(/^@@ \S+ \+(\d+)/.exec(line)?.[1] ?? next);
    if (line.startsWith(GREEN)) {
      const previous = added.at(-1);
      if (previous?.file === file && previous.lines[1] === next - 1) previous.lines[1] = next;
      else added.push({ file, lines: [next, next] });
    }
    if (line.startsWith(GREEN) || line.startsWith(BLUE)) next += 1;
  }
  return added;
}

function listFiles(root: string, folder: string): string[] {
  const options = { cwd: join(root, folder), exclude: ["**/node_modules", "**/dist"] };
  return globSync("**/*.ts", options)
    .map((file) => posix.join(folder, file.replaceAll("\\", "/")))
    .toSorted();
}

function isPureSource(root: string, file: string): boolean {
  if (!/^packages\/[^/]+\/src\/.*\.ts$/.test(file) || TEST_CODE.test(file)) return false;
  const config = join(root, findPackage(file), "tsconfig.json");
  return existsSync(config) && readFileSync(config, "utf8").includes("tsconfig.pure.json");
}
