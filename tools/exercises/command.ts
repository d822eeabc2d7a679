/** The options and the output of `pnpm exercises`. */
import { parseArgs } from "node:util";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";
import { grade } from "./grade.ts";
import { install, SAVED_FOLDER } from "./install.ts";
import type { Failure } from "./run-cases.ts";
import {
  isInlined,
  NAMES,
  PATHS,
  readFunction,
  type FoundFunction,
  type Version,
} from "./source.ts";

export const USAGE = `usage: pnpm exercises [--start | --restore | --json] [NAME...]

Grades the named functions of the Raft core, or all of them. See docs/guides/write-raft-yourself.md.

  --start NAME     empty the function, and put its task in its comment
  --restore NAME   bring our solution back
  --json           print each function's status and failing case as JSON
  --help           show this help

Both --start and --restore first save your version in ${SAVED_FOLDER}. NAME is "all" or one of:
  ${NAMES.join("\n  ")}

Exit code 0: every graded function passed. 1: otherwise. 64: invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly json: boolean;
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
    options: { start: flag, restore: flag, json: flag, help: flag },
  });
  const { start, restore, json, help } = values;
  if (start && restore) throw new Error("cannot use --start with --restore: omit one of them");
  const unknown = positionals.find((name) => name !== "all" && !Object.hasOwn(PATHS, name));
  if (unknown !== undefined) throw new Error(`expected the name of an exercise, got "${unknown}"`);
  const version = start ? "task" : restore ? "solution" : null;
  if (version !== null && json)
    throw new Error("cannot use --json with --start or --restore: omit one of them");
  if (version !== null && positionals.length === 0 && !help) {
    throw new Error('expected the name of an exercise or "all", got none');
  }
  const isAll = positionals.length === 0 || positionals.includes("all");
  return {
    help,
    json,
    version,
    names: NAMES.filter((name) => isAll || positionals.includes(name)),
  };
}

/** Runs the command on the checkout in `root`, and returns its exit code. */
export async function runExercises(
  root: string,
  { names, version, json }: Options,
  print: Print,
): Promise<number> {
  if (version === null) return gradeAll(root, names, json, print);
  let exitCode = 0;
  for (const name of names) {
    try {
      if (isSkipped(root, name, names)) {
        print(`${name} is not in this copy.`);
        continue;
      }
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

/** In a class's copy of an earlier release, "all" means the exercises that the copy has. */
function isSkipped(root: string, name: FunctionName, names: readonly FunctionName[]): boolean {
  return names.length === NAMES.length && isInlined(root, name);
}

async function gradeAll(
  root: string,
  names: readonly FunctionName[],
  json: boolean,
  print: Print,
): Promise<number> {
  const verdicts: Verdict[] = [];
  for (const name of names) {
    const verdict = await verdictOf(root, name, names);
    if (!json) print(`${name.padEnd(19)}${verdict.status}`);
    verdicts.push(verdict);
  }
  // A mistake in the student's code matters more than a function that is still empty.
  const shown =
    verdicts.find(({ status }) => status === "failed") ??
    verdicts.find(({ status }) => status === "not written yet");
  if (json) print(JSON.stringify({ functions: verdicts }));
  else if (shown?.failingCase)
    print(`\n${shown.name}, at ${shown.location}\n${formatFailure(shown.failingCase)}`);
  else if (shown !== undefined) print(`\n${shown.error}`);
  return shown === undefined ? 0 : 1;
}

/** One function's item in the output of `--json`. */
export interface Verdict {
  readonly name: FunctionName;
  readonly status:
    | "passed"
    | "passed (our solution)"
    | "failed"
    | "not written yet"
    | "not in this copy";
  readonly location: string;
  readonly failingCase: Failure | null;
  /** The reason why the cases could not run, such as a syntax error. */
  readonly error: string | null;
}

async function verdictOf(
  root: string,
  name: FunctionName,
  names: readonly FunctionName[],
): Promise<Verdict> {
  const failed: Verdict = {
    name,
    status: "failed",
    location: PATHS[name],
    failingCase: null,
    error: null,
  };
  try {
    // The cases of a skipped function run too, so that deleting a function is no way to pass.
    const found = isSkipped(root, name, names) ? null : readFunction(root, name);
    const failingCase = await grade(root, name);
    const location = found === null ? PATHS[name] : `${PATHS[name]}:${found.line}`;
    return { ...failed, status: statusOf(found, failingCase), location, failingCase };
  } catch (error) {
    return { ...failed, error: (error as Error).message };
  }
}

function statusOf(found: FoundFunction | null, failure: Failure | null): Verdict["status"] {
  if (failure !== null) return found?.version === "task" ? "not written yet" : "failed";
  if (found === null) return "not in this copy";
  return found.version === "solution" ? "passed (our solution)" : "passed";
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
