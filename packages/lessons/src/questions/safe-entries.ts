/**
 * Decides which entries no future leader can overwrite. It is not enough that every possible next
 * leader has an entry: a leader can replace a follower's newest entries with older ones, and that
 * follower may then vote for a node that it would reject now.
 */
import {
  canWin,
  commonLengthOf,
  compareLogs,
  latestTermOf,
  nodesWhere,
  quorumOf,
  startsWith,
  type Log,
  type Logs,
  type PlanStep,
} from "./logs.ts";

/** The number of leaders that may precede the one that overwrites an entry. */
const INTERIM_LEADERS_MAX = 2;

/**
 * Returns the longest prefix that is provably safe, and the majority that protects it.
 *
 * Suppose that a majority shares a prefix. A leader with that prefix can replace the entry after it
 * only with a new entry, or with the one that another member has there. If each member's log, cut
 * off after that entry, is still ahead of every other node, then no node can ever win without the
 * prefix.
 */
export function safePrefixOf(logs: Logs): { prefix: Log; nodeIds: readonly number[] } {
  const proofs = logs.flatMap((last) => {
    const nodeIds = nodesWhere(logs, (log) => compareLogs(log, last) >= 0);
    const members = nodeIds.map((nodeId) => logs[nodeId - 1]!);
    const length = Math.min(...members.map((log) => commonLengthOf(log, last)));
    const staysAhead = logs
      .filter((log) => compareLogs(log, last) < 0)
      .every((other) => members.every((log) => compareLogs(log.slice(0, length + 1), other) > 0));
    const isProof = nodeIds.length >= quorumOf(logs) && staysAhead;
    return isProof ? [{ prefix: last.slice(0, length), nodeIds }] : [];
  });
  // The whole cluster is always such a majority.
  return proofs.toSorted((a, b) => b.prefix.length - a.prefix.length)[0]!;
}

/** Returns the most up-to-date node that lacks the last entry of `prefix`, if there is one. */
export function rivalOf(logs: Logs, prefix: Log): number | undefined {
  return nodesWhere(logs, (log) => !startsWith(log, prefix)).toSorted((a, b) =>
    compareLogs(logs[b - 1]!, logs[a - 1]!),
  )[0];
}

/**
 * Returns the run in which these nodes lead in turn, or null if one loses. The last one replicates
 * its whole log. The others only make the logs of voters less up to date.
 */
function runWith(leaderIds: readonly number[], start: Logs): PlanStep[] | null {
  const logs = [...start];
  const steps: PlanStep[] = [];
  for (const [at, nodeId] of leaderIds.entries()) {
    if (!canWin(logs, nodeId)) return null;
    const own = [...logs[nodeId - 1]!, latestTermOf(logs) + 1];
    logs[nodeId - 1] = own;
    steps.push({ kind: "campaign", nodeId });
    const nodeIds = nodesWhere(logs, (_, each) => !leaderIds.includes(each, at));
    if (at === leaderIds.length - 1)
      return [...steps, { kind: "replicate", nodeIds, length: own.length }];
    for (const voterId of nodeIds) {
      const log = logs[voterId - 1]!;
      const cut = own.slice(0, commonLengthOf(own, log) + 1);
      if (compareLogs(cut, log) >= 0) continue;
      logs[voterId - 1] = cut;
      steps.push({ kind: "replicate", nodeIds: [voterId], length: cut.length });
    }
  }
  return null;
}

/** Searches for a run that removes the last entry of `prefix` from every log, with the fewest elections. */
export function findOverwrite(logs: Logs, prefix: Log): readonly PlanStep[] | null {
  const rivalId = rivalOf(logs, prefix);
  const holders = nodesWhere(logs, (log) => startsWith(log, prefix));
  const queue = rivalId === undefined ? [] : [[rivalId]];
  for (const leaderIds of queue) {
    const steps = runWith(leaderIds, logs);
    if (steps !== null) return steps;
    if (leaderIds.length <= INTERIM_LEADERS_MAX)
      queue.push(...holders.map((nodeId) => [nodeId, ...leaderIds]));
  }
  return null;
}
