/** The options and the output of `pnpm exercises`. */
import { parseArgs } from "node:util";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";
import { grade } from "./grade.ts";
import { install, SAVED_FOLDER } from "./install.ts";
import type { Failure } from "./run-cases.ts";
import { NAMES, PATHS, readFunction, type Version } from "./source.ts";

export const USAGE = `usage: pnpm exercises [--start | --restore] [NAME...]

Grades the named functions of the Raft core, or all seven. See docs/guides/write-raft-yourself.md.

  --start NAME     empty the function, and put its task in its comment
  --restore NAME   bring our solution back
  --help           show this help

Both --start and --restore first save your version in ${SAVED_FOLDER}. NAME is "all" or one of:
${NAMES.join(", ")}

Exit code 0: every graded function passed. 1: otherwise. 64: invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly names: readonly FunctionName[];
  /** The version to install, or null to grade. */
  readonly version: Version | null;
}

type Print = (line: string) => void;

export function readOptions(args: readonly string[]): Options {
  const flag = { type: "boolean", default: false } as const;
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { start: flag, restore: flag, help: flag },
  });
  const { start, restore, help } = values;
  if (start && restore) throw new Error("cannot use --start with --restore: omit one of them");
  const unknown = positionals.find((name) => name !== "all" && !Object.hasOwn(PATHS, name));
  if (unknown !== undefined) throw new Error(`expected the name of an exercise, got "${unknown}"`);
  const version = start ? "task" : restore ? "solution" : null;
  if (version !== null && positionals.length === 0 && !help) {
    throw new Error('expected the name of an exercise or "all", got none');
  }
  const isAll = positionals.length === 0 || positionals.includes("all");
  return { help, version, names: NAMES.filter((name) => isAll || positionals.includes(name)) };
}

/** Runs the command on the checkout in `root`, and returns its exit code. */
export async function runExercises(
  root: string,
  { names, version }: Options,
  print: Print,
): Promise<number> {
  if (version === null) return gradeAll(root, names, print);
  let exitCode = 0;
  for (const name of names) {
    try {
      const savedPath = install(root, name, version);
      if (savedPath !== null) print(`Your version of ${name} is saved in ${savedPath}.`);
      print(`The ${version} for ${name} is at ${PATHS[name]}:${readFunction(root, name).line}`);
    } catch (error) {
      print(`cannot replace ${name}: ${(error as Error).message}`);
      exitCode = 1;
    }
  }
  return exitCode;
}

async function gradeAll(
  root: string,
  names: readonly FunctionName[],
  print: Print,
): Promise<number> {
  const verdicts: Verdict[] = [];
  for (const name of names) {
    const verdict = await verdictOf(root, name);
    print(`${name.padEnd(19)}${verdict.status}`);
    verdicts.push(verdict);
  }
  // A mistake in the student's code matters more than a function that is still empty.
  const shown =
    verdicts.find(({ status }) => status === "failed") ??
    verdicts.find(({ status }) => status === "not written yet");
  if (shown === undefined) return 0;
  print(`\n${shown.explanation}`);
  return 1;
}

interface Verdict {
  readonly status: "passed" | "passed (our solution)" | "failed" | "not written yet";
  readonly explanation?: string;
}

async function verdictOf(root: string, name: FunctionName): Promise<Verdict> {
  try {
    const { line, version } = readFunction(root, name);
    const failure = await grade(root, name);
    if (failure === null)
      return { status: version === "solution" ? "passed (our solution)" : "passed" };
    return {
      status: version === "task" ? "not written yet" : "failed",
      explanation: `${name}, at ${PATHS[name]}:${line}\n${formatFailure(failure)}`,
    };
  } catch (error) {
    return { status: "failed", explanation: (error as Error).message };
  }
}

/** Formats a labeled text, with one sentence on each line. */
function field(label: string, text: string): string {
  const prefix = `  ${label.padEnd(11)}`;
  return prefix + text.replaceAll(". ", `.\n${" ".repeat(prefix.length)}`);
}

function formatFailure({ situation, expected, actual, logged }: Failure): string {
  const lines = [
    field("Situation:", situation),
    field("Expected:", expected),
    field("Actual:", actual),
    ...logged.map((text) => `  Logged:    ${text}`),
  ];
  if (situation.includes("[")) lines.push("", "A log lists the term of each entry, from index 1.");
  return lines.join("\n");
}
