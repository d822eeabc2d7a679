/** Finds and replaces the function of an exercise, with its doc comment, in the core's source. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { extractFunction } from "../../apps/web/bin/extract-function.ts";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";

export const PATHS: Readonly<Record<FunctionName, string>> = {
  isUpToDate: "packages/raft/src/core.ts",
  handleRequestVote: "packages/raft/src/election.ts",
  logMatches: "packages/raft/src/core.ts",
  appendNew: "packages/raft/src/follower.ts",
  majorityValue: "packages/raft/src/quorum.ts",
  maybeCommit: "packages/raft/src/replication.ts",
  handleRejection: "packages/raft/src/replication.ts",
  followCommit: "packages/raft/src/follower.ts",
  handleSuccess: "packages/raft/src/progress.ts",
  enterTerm: "packages/raft/src/election.ts",
};

export const NAMES = Object.keys(PATHS) as readonly FunctionName[];

/** A task is the empty function with its instructions, and a solution is a copy of our function. */
export type Version = "task" | "solution";

export function readVersion(name: FunctionName, version: Version): string {
  const path = join(import.meta.dirname, `${version}s`, `${name}.txt`);
  if (!existsSync(path))
    throw new Error(`expected ${path}, but found none: restore it, because the grader needs it`);
  return readFileSync(path, "utf8").replaceAll("\r\n", "\n");
}

export interface FoundFunction {
  /** The line on which the doc comment begins. */
  readonly line: number;
  readonly text: string;
  /**
   * The version that `text` equals apart from whitespace, or undefined if the text is the student's.
   * The comment counts, because a student may well write the same few lines as we did.
   */
  readonly version: Version | undefined;
  /** Returns the whole file with another version of the function. */
  replacedBy(version: Version): string;
}

const compact = (text: string): string => text.replaceAll(/\s/gu, "");

export function findFunction(name: FunctionName, source: string): FoundFunction | null {
  const lines = source.split(/(?<=\n)/u);
  const parsed = extractFunction({ path: PATHS[name], name, marks: [] }, source);
  const [first, last] = parsed
    ? [parsed.line, parsed.rows.at(-1)!.line]
    : linesByLayout(name, lines);
  if (first === undefined) return null;
  const start = lines.slice(0, first - 1).findLastIndex((line) => !/^\s*[/*]/u.test(line)) + 1;
  const text = lines.slice(start, last).join("").replaceAll("\r\n", "\n");
  const newline = source.includes("\r\n") ? "\r\n" : "\n";
  return {
    line: start + 1,
    text,
    version: (["task", "solution"] as const).find(
      (each) => compact(readVersion(name, each)) === compact(text),
    ),
    replacedBy(version) {
      const replacement = readVersion(name, version).replaceAll("\n", newline);
      return [...lines.slice(0, start), replacement, ...lines.slice(last)].join("");
    },
  };
}

/**
 * Returns the first and the last line of a function in a file with a syntax error. Its braces may be
 * unbalanced, so the function is taken to end before the next doc comment at its own depth.
 */
function linesByLayout(name: FunctionName, lines: readonly string[]): readonly number[] {
  const [, prefix = ""] = new RegExp(`^([ a-z]*)${name}\\(`, "mu").exec(readVersion(name, "task"))!;
  const comment = `${" ".repeat(prefix.search(/\S|$/u))}/**`;
  const first = lines.findIndex((line) => line.startsWith(`${prefix}${name}(`));
  const next = lines.findIndex((line, at) => at > first && line.startsWith(comment));
  if (first < 0 || next < 0) return [];
  return [first + 1, lines.slice(0, next).findLastIndex((line) => line.trim() !== "") + 1];
}

/** Returns true for a file of version 0.9.0, which has the decision inside the function's caller. */
export function isInlined(root: string, name: FunctionName): boolean {
  if (name !== "followCommit" && name !== "handleSuccess") return false;
  return !readFileSync(join(root, PATHS[name]), "utf8").includes(name);
}

/** @throws Error if the function was renamed or deleted. */
export function readFunction(root: string, name: FunctionName): FoundFunction {
  const found = findFunction(name, readFileSync(join(root, PATHS[name]), "utf8"));
  if (found !== null) return found;
  const remedy = isInlined(root, name)
    ? "merge the current release into that file"
    : `copy it from tools/exercises/tasks/${name}.txt`;
  throw new Error(`expected the function ${name} in ${PATHS[name]}, but found none: ${remedy}`);
}
