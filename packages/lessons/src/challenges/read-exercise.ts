/**
 * Validates exercises that a lecturer writes or that a link contains. Error messages are written
 * for the user.
 */
import { NODES_MAX } from "@raftarium/faults";
import type { StartingLogs } from "@raftarium/simulator/cluster";
import type { Exercise } from "./challenge.ts";
import { GOALS, type Goal, type GoalKind } from "./goals.ts";

export const EXERCISE_LIMITS = {
  title: 80,
  text: 2000,
  hint: 400,
  hints: 3,
  entries: 30,
  term: 99,
} as const;

/** The virtual time by which all nodes of a new cluster are running. */
export const CLUSTER_STARTED_US = 10_000;

function fail(expected: string, found: string): never {
  throw new Error(`Expected ${expected}, but ${found}.`);
}

/** Parses logs that have one line per node, with the term of each entry. `-` is an empty log. */
export function parseStartingLogs(text: string): StartingLogs {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
  if (lines.length < 1 || lines.length > NODES_MAX) {
    fail(`one line for each of 1 to ${NODES_MAX} nodes`, `there are ${lines.length}`);
  }
  const logs = lines.map((line, at) => readLog(line, at + 1));
  logs.forEach((log, at) =>
    logs.slice(0, at).forEach((other, otherAt) => checkPair(other, otherAt + 1, log, at + 1)),
  );
  checkElections(logs);
  return logs;
}

function readLog(line: string, nodeId: number): readonly number[] {
  const words = line === "-" ? [] : line.split(/[\s,]+/).filter((word) => word !== "");
  if (words.length > EXERCISE_LIMITS.entries) {
    fail(
      `at most ${EXERCISE_LIMITS.entries} entries in a log`,
      `node ${nodeId} has ${words.length}`,
    );
  }
  return words.map((word, at) => {
    const term = /^\d+$/.test(word) ? Number(word) : 0;
    if (term < 1 || term > EXERCISE_LIMITS.term) {
      fail(
        `terms from 1 to ${EXERCISE_LIMITS.term}, or - for an empty log`,
        `entry ${at + 1} of node ${nodeId} is "${word.slice(0, 20)}"`,
      );
    }
    if (at > 0 && term < Number(words[at - 1])) {
      throw new Error(
        `These logs are impossible: node ${nodeId} has term ${term} at index ${at + 1}, after term ${words[at - 1]}. The terms in a log never decrease.`,
      );
    }
    return term;
  });
}

/**
 * Throws if two logs cannot occur in one cluster. All entries of a term come from one leader's log,
 * so both logs must have the same entries before them.
 */
function checkPair(
  one: readonly number[],
  oneId: number,
  other: readonly number[],
  otherId: number,
): void {
  const nodes = `These logs are impossible: nodes ${oneId} and ${otherId}`;
  const fork = one.findIndex((term, at) => at < other.length && other[at] !== term);
  if (fork === -1) return;
  const shared = one.findIndex((term, at) => at > fork && other[at] === term);
  if (shared !== -1) {
    throw new Error(
      `${nodes} both have term ${one[shared]} at index ${shared + 1}, but differ at index ${fork + 1}. By Log Matching, they must agree on all earlier entries.`,
    );
  }
  const term = one.slice(fork).find((each) => other.slice(fork).includes(each));
  if (term === undefined) return;
  throw new Error(
    `${nodes} differ at index ${fork + 1}, yet both have entries of term ${term} from there on. A term has only one leader, so its entries must follow the same earlier entries.`,
  );
}

/**
 * Throws if the leader of the latest term could not have won a majority of the votes. A node with
 * no entry of that term still has the log that it had during the election. If that log is more
 * up-to-date than the leader's was, the node cannot have voted for the leader.
 */
function checkElections(logs: StartingLogs): void {
  const term = Math.max(0, ...logs.flat());
  const leader = logs.find((log) => log.includes(term));
  if (leader === undefined) return;
  const length = leader.indexOf(term);
  const lastTerm = leader[length - 1] ?? 0;
  const refusers = logs.flatMap((log, at) => {
    const last = log.at(-1) ?? 0;
    const isAhead = last > lastTerm || (last === lastTerm && log.length > length);
    return last < term && isAhead ? [at + 1] : [];
  });
  if (2 * (logs.length - refusers.length) > logs.length) return;
  throw new Error(
    `These logs are impossible: no leader could have been elected in term ${term}. Its log ended at index ${length} then, and nodes ${refusers.join(", ")} have logs that are more up-to-date. Shorten one of them, or add the entry of a later leader that sent them.`,
  );
}

function readText(value: unknown, name: string, lengthMax: number): string {
  if (typeof value !== "string") fail(`the ${name} to be text`, "it is not");
  if (value.length > lengthMax)
    fail(`a ${name} of at most ${lengthMax} characters`, `it has ${value.length}`);
  return value.trim();
}

function readGoal(input: unknown, nodeIds: readonly number[]): Goal {
  const { kind, nodeId } = (input ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof kind !== "string" || !Object.hasOwn(GOALS, kind)) {
    fail(`one of the goals ${Object.keys(GOALS).join(", ")}`, "it is another one");
  }
  if (kind !== "elect") return { kind: kind as Exclude<GoalKind, "elect"> };
  const found = nodeIds.find((each) => each === nodeId);
  return found === undefined
    ? fail(`the goal to name one of the nodes ${nodeIds.join(", ")}`, "it does not")
    : { kind, nodeId: found };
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
  };
}
