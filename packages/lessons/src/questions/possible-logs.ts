/**
 * Decides whether logs can occur. A contradiction proves that they cannot, and a history proves that
 * they can. Some logs have neither.
 */
import { formatNodes } from "@raftarium/narration";
import {
  canWin,
  commonLengthOf,
  compareLogs,
  GAP,
  lastTermOf,
  latestTermOf,
  nodesWhere,
  quorumOf,
  startsWith,
  type Log,
  type Logs,
  type PlanStep,
} from "./logs.ts";

export interface Contradiction {
  /** The explanation, which starts in lowercase. */
  readonly text: string;
  /** The entries that form the contradiction. */
  readonly cells: readonly { readonly nodeId: number; readonly index: number }[];
}

/** Bounds the search for a history, which is exponential in the number of terms. */
const LEADER_CHOICES_MAX = 2000;

function cellsOf(nodeId: number, from: number, to: number): Contradiction["cells"] {
  return Array.from({ length: to - from + 1 }, (_, at) => ({ nodeId, index: from + at }));
}

export function contradictionsWithin(log: Log, nodeId: number): Contradiction[] {
  return log.flatMap((term, at) => {
    const index = at + 1;
    if (term === GAP) {
      const text = `node ${nodeId} has no entry at index ${index}, but has later ones. A node appends an entry only directly after the previous one.`;
      return { text, cells: cellsOf(nodeId, index, index + 1) };
    }
    const higherAt = log.slice(0, at).findIndex((earlier) => earlier > term);
    if (higherAt === -1) return [];
    const text = `node ${nodeId} has term ${term} at index ${index}, after term ${log[higherAt]}. The terms in a log never decrease.`;
    return { text, cells: cellsOf(nodeId, higherAt + 1, index) };
  });
}

/** All entries of a term come from one leader's log, so the same entries must precede them. */
export function contradictionsBetween(logs: Logs, oneId: number, otherId: number): Contradiction[] {
  const [one, other] = [logs[oneId - 1]!, logs[otherId - 1]!];
  const fork = commonLengthOf(one, other);
  const terms = one.slice(fork).filter((term) => term !== GAP && other.includes(term, fork));
  if (terms.length === 0) return [];
  const cells = [oneId, otherId].flatMap((nodeId) =>
    cellsOf(nodeId, fork + 1, logs[nodeId - 1]!.findLastIndex((term) => terms.includes(term)) + 1),
  );
  const nodes = `nodes ${oneId} and ${otherId}`;
  const shared = one.findIndex((term, at) => at > fork && other[at] === term);
  if (shared !== -1) {
    const text = `${nodes} both have term ${one[shared]} at index ${shared + 1}, but differ at index ${fork + 1}. By Log Matching, they must agree on all earlier entries.`;
    return [{ text, cells }];
  }
  const text = `${nodes} differ at index ${fork + 1}, yet both have entries of term ${terms[0]} from there on. A term has only one leader, so its entries must follow the same earlier entries.`;
  return [{ text, cells }];
}

/** Returns the contradictions that hold however many nodes and later terms there are. */
export function structuralContradictionsOf(logs: Logs): Contradiction[] {
  const pairs = logs.flatMap((_, at) =>
    logs.slice(0, at).flatMap((_, before) => contradictionsBetween(logs, before + 1, at + 1)),
  );
  return [...logs.flatMap((log, at) => contradictionsWithin(log, at + 1)), ...pairs];
}

/** Returns the log with which the latest term's leader was elected, and the nodes that are ahead of it. */
function latestElectionOf(logs: Logs) {
  const term = latestTermOf(logs);
  const leader = logs.find((log) => log.includes(term)) ?? [];
  const before = leader.slice(0, leader.indexOf(term));
  const refusers = nodesWhere(
    logs,
    (log) => lastTermOf(log) < term && compareLogs(log, before) > 0,
  );
  const ahead = refusers.map((nodeId) => logs[nodeId - 1]!);
  const longest = ahead.filter(
    (log) => !ahead.some((other) => other.length > log.length && startsWith(other, log)),
  );
  const branchCount = new Set(longest.map(String)).size;
  const canWinAgainst = (count: number): boolean => logs.length - count >= quorumOf(logs);
  return {
    term,
    before,
    refusers,
    /** The number of conflicting logs among `refusers`. */
    branchCount,
    /** The leader cannot have sent the logs of `refusers`, so without a later one they all refused. */
    needsLaterLeader: !canWinAgainst(refusers.length),
    /** Later leaders can copy a branch, but some node has held it all along, and refused. */
    isImpossible: !canWinAgainst(branchCount),
  };
}

/**
 * Returns how many terms to allow after the latest entry's, for leaders that spread older entries
 * without appending their own, as in Figure 8 (c) of the paper. Most logs need none.
 */
export function laterTermCountOf(logs: Logs): number {
  const { needsLaterLeader, branchCount } = latestElectionOf(logs);
  return needsLaterLeader ? branchCount : 0;
}

/** Checks that the leader of the latest term could have won, if no leader came after it. */
function electionContradictionsOf(logs: Logs): Contradiction[] {
  const { term, before, refusers, needsLaterLeader, isImpossible } = latestElectionOf(logs);
  if (!needsLaterLeader) return [];
  const cells = [...nodesWhere(logs, (log) => log.includes(term)), ...refusers].flatMap((nodeId) =>
    cellsOf(nodeId, commonLengthOf(logs[nodeId - 1]!, before) + 1, logs[nodeId - 1]!.length),
  );
  const premise = isImpossible
    ? ""
    : ` This argument needs the premise that no node has gone beyond term ${term}: a later leader may spread older entries without adding its own, as in Figure 8 (c) of the Raft paper.`;
  const text = `no leader could have been elected in term ${term}. Its log ended at index ${before.length} then, so ${formatNodes(refusers)} would have rejected it as less up to date.${premise}`;
  return [{ text, cells }];
}

/** Checks the logs of a whole cluster in which no term is later than the latest entry's. */
export function contradictionsOf(logs: Logs): Contradiction[] {
  return [...structuralContradictionsOf(logs), ...electionContradictionsOf(logs)];
}

/** Throws an error for the user if Figure 2 provably rules out these logs of a whole cluster. */
export function checkLogs(logs: Logs): Logs {
  const [first] = structuralContradictionsOf(logs);
  if (first !== undefined) throw new Error(`These logs are impossible: ${first.text}`);
  const { term, before, refusers, branchCount, isImpossible } = latestElectionOf(logs);
  if (!isImpossible) return logs;
  throw new Error(
    `These logs are impossible in a cluster of ${logs.length} nodes: no leader could have been elected in term ${term}. Its log ended at index ${before.length} then, and the entries of ${formatNodes(refusers)} made at least ${branchCount} of the nodes more up to date. Shorten a log, or add nodes with empty logs (-).`,
  );
}

interface Leadership {
  readonly nodeId: number;
  /** The leader's log at its election, and at the end of its term. */
  readonly before: Log;
  readonly after: Log;
}

/**
 * Returns the run with the given leaders, or null if one of them loses. Each node receives entries
 * from the last leader that can provide them in time, so that it grants as many votes as possible.
 */
function historyWith(leaders: readonly Leadership[], goal: Logs): PlanStep[] | null {
  const logs: Log[] = goal.map(() => []);
  const steps: PlanStep[] = [];
  for (const [at, { nodeId, before, after }] of leaders.entries()) {
    if (compareLogs(logs[nodeId - 1]!, before) !== 0 || !canWin(logs, nodeId)) return null;
    logs[nodeId - 1] = after;
    steps.push({ kind: "campaign", nodeId, term: lastTermOf(after) });
    if (after.length > before.length + 1) steps.push({ kind: "write", length: after.length });
    const later = leaders.slice(at + 1);
    const receivers = new Map<number, number[]>();
    logs.forEach((log, position) => {
      const ownAt = later.findIndex((each) => each.nodeId === position + 1);
      const needed = later[ownAt]?.before ?? goal[position]!;
      const providers = ownAt === -1 ? later : later.slice(0, ownAt);
      if (startsWith(log, needed) || !startsWith(after, needed)) return;
      if (providers.some((each) => startsWith(each.after, needed))) return;
      logs[position] = needed;
      receivers.set(needed.length, [...(receivers.get(needed.length) ?? []), position + 1]);
    });
    for (const [length, nodeIds] of receivers) steps.push({ kind: "replicate", nodeIds, length });
  }
  return logs.every((log, at) => compareLogs(log, goal[at]!) === 0) ? steps : null;
}

/** Searches for a run that leads from empty logs to these, or returns null if it finds none. */
export function findHistory(logs: Logs): readonly PlanStep[] | null {
  if (contradictionsOf(logs).length > 0) return null;
  const terms = [...new Set(logs.flat())].toSorted((a, b) => a - b);
  // The search assumes that a term's leader still has all surviving entries of that term.
  const candidates = terms.map((term): Leadership[] => {
    const length = Math.max(...logs.map((log) => log.lastIndexOf(term) + 1));
    const nodeIds = nodesWhere(logs, (log) => log[length - 1] === term);
    const after = logs[nodeIds[0]! - 1]!.slice(0, length);
    return nodeIds.map((nodeId) => ({
      nodeId,
      after,
      before: after.slice(0, after.indexOf(term)),
    }));
  });
  const choices = candidates.reduce<Leadership[][]>(
    (earlier, next) =>
      earlier.flatMap((each) => next.map((one) => [...each, one])).slice(0, LEADER_CHOICES_MAX),
    [[]],
  );
  for (const leaders of choices) {
    const steps = historyWith(leaders, logs);
    if (steps !== null) return steps;
  }
  return null;
}
