/** Parses and compares logs that are given as the term of each entry. */
import { NODES_MAX } from "@raftarium/faults";
import { majorityOf } from "@raftarium/observer";

export type Log = readonly number[];
/** One log for each node, in the order of their ids. */
export type Logs = readonly Log[];

export const LOG_LIMITS = { entries: 30, term: 99 } as const;
/** The term that stands for a missing entry, which is written as `x`. */
export const GAP = 0;

export function fail(expected: string, found: string): never {
  throw new Error(`Expected ${expected}, but ${found}.`);
}

/** Parses one line per node, without checking that the logs can occur. `-` is an empty log. */
export function parseLogs(text: string, allowsGaps = false): Logs {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
  if (lines.length < 1 || lines.length > NODES_MAX) {
    fail(`one line for each of 1 to ${NODES_MAX} nodes`, `there are ${lines.length}`);
  }
  return lines.map((line, at) => parseLog(line, at + 1, allowsGaps));
}

function parseLog(line: string, nodeId: number, allowsGaps: boolean): Log {
  const words = line === "-" ? [] : line.split(/[\s,]+/).filter((word) => word !== "");
  if (words.length > LOG_LIMITS.entries) {
    fail(`at most ${LOG_LIMITS.entries} entries in a log`, `node ${nodeId} has ${words.length}`);
  }
  return words.map((word, at) => {
    if (allowsGaps && word === "x" && at < words.length - 1) return GAP;
    const term = /^\d+$/.test(word) ? Number(word) : 0;
    if (term >= 1 && term <= LOG_LIMITS.term) return term;
    return fail(
      `terms from 1 to ${LOG_LIMITS.term}, or - for an empty log`,
      `entry ${at + 1} of node ${nodeId} is "${word.slice(0, 20)}"`,
    );
  });
}

/** Formats logs as `parseLogs` reads them. */
export function formatLogs(logs: Logs): string {
  return logs.map((log) => log.map((term) => term || "x").join(" ") || "-").join("\n");
}

/** Converts a link's `logs` parameter, such as `1.1.2_1`, to one line per node. */
export function logLinesOf(parameter: string): string {
  return parameter.replaceAll("_", "\n").replaceAll(".", " ");
}

export function nodesWhere(logs: Logs, test: (log: Log, nodeId: number) => boolean): number[] {
  return logs.flatMap((log, at) => (test(log, at + 1) ? [at + 1] : []));
}

export const lastTermOf = (log: Log): number => log.at(-1) ?? 0;
export const latestTermOf = (logs: Logs): number => Math.max(0, ...logs.flat());
export const quorumOf = (logs: Logs): number => majorityOf(logs);

/** Returns a positive number if `one` is more up to date than `other` (paper, section 5.4.1). */
export function compareLogs(one: Log, other: Log): number {
  return lastTermOf(one) - lastTermOf(other) || one.length - other.length;
}

export function commonLengthOf(one: Log, other: Log): number {
  const fork = one.findIndex((term, at) => other[at] !== term);
  return fork === -1 ? one.length : fork;
}

export function startsWith(log: Log, prefix: Log): boolean {
  return commonLengthOf(prefix, log) === prefix.length;
}

/** Returns the running nodes that would vote for a candidate, including the candidate itself. */
export function votersFor(logs: Logs, candidateId: number, down: readonly number[] = []): number[] {
  const own = logs[candidateId - 1]!;
  return nodesWhere(logs, (log, nodeId) => !down.includes(nodeId) && compareLogs(own, log) >= 0);
}

export function canWin(logs: Logs, candidateId: number, down: readonly number[] = []): boolean {
  return !down.includes(candidateId) && votersFor(logs, candidateId, down).length >= quorumOf(logs);
}

/** One step of a run that proves an answer. Messages that no step mentions are lost. */
export type PlanStep = Readonly<
  /** The node times out, and campaigns in `term` or else in the next term. */
  | { kind: "campaign"; nodeId: number; term?: number }
  /** The leader accepts writes until its log has this length. */
  | { kind: "write"; length: number }
  /** The leader replicates the first `length` entries of its log. */
  | { kind: "replicate"; nodeIds: readonly number[]; length: number }
  /** The followers receive the leader's first AppendEntries request. */
  | { kind: "append" }
>;
