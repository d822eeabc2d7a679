/** Tells whether a learner has edited the Raft core of a checkout. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const CORE = "packages/raft/src";
const SOLUTIONS = "tools/exercises/solutions";

/** Returns false outside a checkout, and for a committed edit outside the exercises' functions. */
export function isCoreEdited(root: string): boolean {
  if (!existsSync(join(root, CORE))) return false;
  const core = readWithoutWhitespace(join(root, CORE)).join("");
  const solutions = readWithoutWhitespace(join(root, SOLUTIONS));
  return solutions.some((solution) => !core.includes(solution)) || hasUncommittedCore(root);
}

/** Reads the files of a folder, except for tests and an editor's hidden files. */
function readWithoutWhitespace(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => /^[^.]+\.(?:ts|txt)$/u.test(name))
    .map((name) => readFileSync(join(folder, name), "utf8").replaceAll(/\s/gu, ""));
}

/** Returns false if Git or the repository is missing. */
function hasUncommittedCore(root: string): boolean {
  if (!existsSync(join(root, ".git"))) return false;
  const args = ["--no-optional-locks", "status", "--porcelain", "--untracked-files=no", CORE];
  const { status, stdout } = spawnSync("git", args, { cwd: root });
  return status === 0 && stdout.length > 0;
}
