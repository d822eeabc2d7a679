/**
 * Validates exercises that a lecturer writes or that a link contains. Error messages are written
 * for the user.
 */
import type { StartingLogs } from "@raftarium/sim-cluster";
import { fail, formatLogs, LOG_LIMITS, parseLogs } from "../questions/logs.ts";
import { checkLogs } from "../questions/possible-logs.ts";
import { GOALS, type Goal, type GoalKind } from "./goals.ts";

/** The task that a learner reads. All texts are plain text. */
export interface Exercise {
  readonly title: string;
  readonly text: string;
  readonly goal: Goal;
  /** Each hint gives away a little more than the one before. */
  readonly hints: readonly string[];
  /** If true, the learner may answer that the goal cannot be reached. */
  readonly mayBeImpossible?: boolean;
}

export const EXERCISE_LIMITS = {
  title: 80,
  text: 2000,
  hint: 400,
  hints: 3,
  ...LOG_LIMITS,
} as const;

/** The virtual time by which all nodes of a new cluster are running. */
export const CLUSTER_STARTED_US = 10_000;

/** Parses logs that have one line per node, with the term of each entry. `-` is an empty log. */
export function parseStartingLogs(text: string): StartingLogs {
  return checkLogs(parseLogs(text));
}

function readText(value: unknown, name: string, lengthMax: number): string {
  if (typeof value !== "string") fail(`the ${name} to be text`, "it is not");
  if (value.length > lengthMax)
    fail(`a ${name} of at most ${lengthMax} characters`, `it has ${value.length}`);
  return value.trim();
}

function readGoal(input: unknown, nodeIds: readonly number[]): Goal {
  const { kind, nodeId, logs, isNextElection } = (input ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof kind !== "string" || !Object.hasOwn(GOALS, kind)) {
    fail(`one of the goals ${Object.keys(GOALS).join(", ")}`, "it is another one");
  }
  const limit = isNextElection === true && { isNextElection };
  if (kind === "produce-logs") {
    const wanted = parseLogs(readText(logs, "list of logs", EXERCISE_LIMITS.text));
    if (wanted.length !== nodeIds.length)
      fail(
        `a log to produce for each of the ${nodeIds.length} nodes`,
        `there are ${wanted.length}`,
      );
    return { kind, logs: formatLogs(wanted), ...limit };
  }
  if (kind !== "elect")
    return { kind: kind as Exclude<GoalKind, "elect" | "produce-logs">, ...limit };
  const found = nodeIds.find((each) => each === nodeId);
  return found === undefined
    ? fail(`the goal to name one of the nodes ${nodeIds.join(", ")}`, "it does not")
    : { kind, nodeId: found, ...limit };
}

/** Returns only the known fields of an exercise for a cluster with the given nodes. */
export function readExercise(input: unknown, nodeIds: readonly number[]): Exercise {
  const fields = (input ?? {}) as Readonly<Record<string, unknown>>;
  const title = readText(fields["title"], "title", EXERCISE_LIMITS.title);
  if (title === "") fail("a title", "it is empty");
  const { hints = [] } = fields;
  if (!Array.isArray(hints) || hints.length > EXERCISE_LIMITS.hints) {
    fail(
      `a list of at most ${EXERCISE_LIMITS.hints} hints`,
      Array.isArray(hints) ? `there are ${hints.length}` : "it is no list",
    );
  }
  return {
    title,
    text: readText(fields["text"], "text", EXERCISE_LIMITS.text),
    goal: readGoal(fields["goal"], nodeIds),
    hints: hints.map((hint) => readText(hint, "hint", EXERCISE_LIMITS.hint)),
    ...(fields["mayBeImpossible"] === true && { mayBeImpossible: true }),
  };
}
