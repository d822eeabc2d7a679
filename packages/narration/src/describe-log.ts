/** Describes observations about log entries, snapshots, reads and membership. */
import { pluralize } from "@raftarium/bytes";
import {
  committedIndex,
  voterSetsAt,
  entryAt,
  isLeaseRead,
  isMembershipCommitted,
  leaderOf,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import {
  countedEvent,
  traceOnlyEvent,
  feedEvent,
  formatIndexRange,
  sharedEvent,
  type ObservationDescribers,
} from "./feed-event.ts";
import { isLeaseMaintenance } from "./programs.ts";
import { richText, strong, strongTerm, type TextSpan } from "./spans.ts";
import { formatCommittedCount, formatMembers, formatNodes, formatVoterCounts } from "./format.ts";

/**
 * Returns a suffix such as " of term 3" if the indexes alone are ambiguous, because another
 * leader's entry is or was at one of them.
 */
function termSuffix(
  view: ClusterView,
  node: ClusterNode,
  from: LogIndex,
  to: LogIndex,
): readonly TextSpan[] {
  const term = entryAt(node, to)?.term;
  const isAmbiguous = view.nodes.some(
    (other) => differs(node, other, from, to) || wasTruncated(other, from, to),
  );
  if (term === undefined || !isAmbiguous) return [];
  return richText`${entryAt(node, from)?.term === term ? " of" : ", the last of"} ${strongTerm(term)}`;
}

/**
 * Returns true if two logs conflict in the range. Comparing the last common index suffices (Log
 * Matching, section 5.3).
 */
function differs(node: ClusterNode, other: ClusterNode, from: LogIndex, to: LogIndex): boolean {
  const index = Math.min(to, other.lastIndex);
  const [ours, theirs] = [entryAt(node, index)?.term, entryAt(other, index)?.term];
  return index >= from && ours !== undefined && theirs !== undefined && ours !== theirs;
}

/**
 * Says whether the entries that a node truncates were committed, and why it truncates them. Only a
 * node with a bug truncates committed entries, or entries that match the leader's log.
 */
function formatTruncation(view: ClusterView, node: ClusterNode, fromIndex: LogIndex): string {
  const first = entryAt(node, fromIndex);
  const holders = view.nodes.filter(
    (other) => first !== undefined && entryAt(other, fromIndex)?.term === first.term,
  );
  const { leaderId } = node;
  const matchesLeader = holders.some(
    ({ nodeId, term }) => nodeId === leaderId && term === node.term,
  );
  const status = holders.some(({ commitIndex }) => commitIndex >= fromIndex)
    ? "including a committed entry"
    : `${matchesLeader ? "not yet" : "never"} committed`;
  if (leaderId === null) return status;
  return matchesLeader
    ? `${status}, although node ${leaderId}'s log matches there`
    : `${status}: node ${leaderId}'s log differs there`;
}

function wasTruncated({ takenBack }: ClusterNode, from: LogIndex, to: LogIndex): boolean {
  return takenBack !== undefined && takenBack.fromIndex <= to && takenBack.throughIndex >= from;
}

/**
 * Formats durable indexes, highest first, such as "nodes 1 and 3 to index 228, node 2 to index
 * 227".
 */
function formatDurableIndexes(reached: readonly (readonly [NodeId, LogIndex])[]): string {
  return [...new Set(reached.map(([, index]) => index))]
    .toSorted((a, b) => b - a)
    .map((index) => {
      const ids = reached.filter(([, other]) => other === index).map(([nodeId]) => nodeId);
      return `${formatNodes(ids)} to index ${index}`;
    })
    .join(", ");
}

/**
 * Returns true if all pending requests only maintain leases. A leader confirms its leadership for
 * each renewal too, although no client reads.
 */
function isOnlyRenewing({ requests }: ClusterView): boolean {
  const pending = [...requests.values()].filter(({ outcome, abandoned }) => !outcome && !abandoned);
  return pending.length > 0 && pending.every(isLeaseMaintenance);
}

export const logDescribers: ObservationDescribers = {
  "durable-advanced"({ nodeId, body: { durableIndex }, node, view }) {
    // A node never stores the entries that an installed snapshot covers.
    const from = Math.max((node?.durableIndex ?? 0) + 1, node?.firstIndex ?? 1);
    if (node === undefined || from > durableIndex) return null;
    const term = entryAt(node, durableIndex)?.term;
    // Nodes that store the entry after it was committed get a separate line.
    const since = durableIndex <= committedIndex(view) ? "late" : "";
    // Logs with the same term at an index are identical up to that index (Log Matching, section
    // 5.3), so the nodes that have such logs share one feed line.
    const key = `stored ${from}-${durableIndex} ${term ?? `of ${nodeId}`} ${since}`;
    const suffix = termSuffix(view, node, from, durableIndex);
    const words = richText`stored ${formatIndexRange(from, durableIndex)}${suffix}`;
    const reached = view.nodes.map(
      (other) => [other.nodeId, other === node ? durableIndex : other.durableIndex] as const,
    );
    const all = () => richText`Reported on disk: ${formatDurableIndexes(reached)}`;
    const underLoad = countedEvent(null, "stored", all, { tone: "quiet" });
    return sharedEvent(nodeId, words, { key, tone: "quiet", underLoad });
  },
  /**
   * Only the leader's commit appears in the feed. A follower that learns of it appears only in
   * traces.
   */
  "commit-advanced"({ nodeId, body: { commitIndex, quorum }, node, view }) {
    const from = (node?.commitIndex ?? 0) + 1;
    if (from > commitIndex) return null;
    if (node?.role !== "leader") {
      return traceOnlyEvent(nodeId, richText`advanced its commit index to ${commitIndex}`);
    }
    const term = entryAt(node, commitIndex)?.term;
    const suffix = termSuffix(view, node, from, commitIndex);
    // Older versions do not report the quorum, so it is then counted from the nodes' own reports.
    const copies =
      quorum === undefined
        ? formatCommittedCount(view, commitIndex, term ?? node.term)
        : formatVoterCounts(quorum.acknowledgedBy, [quorum.voters, quorum.votersOutgoing]);
    const words = (count: number) =>
      richText`committed ${strong(formatIndexRange(commitIndex - count + 1, commitIndex))}${suffix}`;
    const count = commitIndex - node.commitIndex;
    // Under load, one line covers many commits, each with a quorum of its own.
    const underLoad = countedEvent(nodeId, `committed by ${nodeId}`, words, { count });
    const where = copies === null ? "" : `: on ${copies} disks`;
    return feedEvent(nodeId, richText`${words(count)}${where}`, { underLoad });
  },
  "log-truncated"({ nodeId, body: { fromIndex }, node, view }) {
    const last = Math.max(fromIndex, node?.lastIndex ?? fromIndex);
    const suffix = node === undefined ? [] : termSuffix(view, node, fromIndex, last);
    const subject = strong(`truncated ${formatIndexRange(fromIndex, last)}`);
    const detail = node === undefined ? "never committed" : formatTruncation(view, node, fromIndex);
    return feedEvent(nodeId, richText`${subject}${suffix}, ${detail}`);
  },
  // A leader that retains entries for a full follower takes a snapshot without discarding any.
  "log-compacted": ({ nodeId, body, node }) =>
    body.throughIndex < (node?.firstIndex ?? 0)
      ? null
      : sharedEvent(nodeId, richText`compacted the log through index ${body.throughIndex}`),
  restored: ({ nodeId, body }) =>
    sharedEvent(nodeId, richText`restored a snapshot through index ${body.snapshotIndex}`),
  "snapshot-transfer"({ nodeId, body, node }) {
    const { direction, peerId, snapshotIndex, done } = body;
    if (direction !== "sending") return null;
    const earlier = node?.snapshotTransfers.find(
      (other) => other.peerId === peerId && other.direction === "sending" && !other.done,
    );
    if (!done && earlier?.snapshotIndex === snapshotIndex) return null;
    const verb = done ? "finished" : "started";
    const words = richText`${verb} InstallSnapshot to node ${peerId}, through index ${snapshotIndex}`;
    return feedEvent(nodeId, words, { isBarrier: false });
  },
  "read-confirmed"({ nodeId, body, node, view }) {
    const { readCount, acknowledgedBy } = body;
    if (isOnlyRenewing(view)) return null;
    const by = acknowledgedBy.length;
    const [voters = []] = voterSetsAt(view, Infinity);
    const isAlone = voters.length === 1 && voters[0] === nodeId;
    const because = isAlone
      ? ": it is the only voter"
      : by === 0
        ? " by its leader lease, which relies on clocks"
        : ` with ${pluralize(by, "follower")} (ReadIndex)`;
    const isUnconfirmed = by === 0 && !isAlone && !isLeaseRead(body, node);
    const words = (count: number) => {
      const reads = count === 1 ? "a linearizable read" : `${count} linearizable reads`;
      return isUnconfirmed
        ? richText`served ${reads} without waiting for any follower`
        : richText`confirmed leadership for ${reads}${because}`;
    };
    return countedEvent(nodeId, `read ${nodeId} ${because}`, words, {
      tone: "quiet",
      count: readCount,
    });
  },
  "transfer-changed"({ nodeId, body: { phase, targetId } }) {
    if (phase !== "started" && phase !== "aborted") return null;
    const verb =
      phase === "started"
        ? "started a leadership transfer to"
        : "aborted the leadership transfer to";
    return feedEvent(nodeId, richText`${verb} node ${targetId ?? "?"}`);
  },
  "configuration-changed"({ nodeId, body: { configuration, committed }, node, view }) {
    if (node !== undefined && isMembershipCommitted(node, configuration)) return null;
    const members = `configuration: ${formatMembers(configuration)}`;
    if (leaderOf(view)?.nodeId === nodeId) {
      return feedEvent(nodeId, richText`${committed ? "committed" : "proposed"} ${members}`);
    }
    const verb = committed ? "learned of the committed" : "uses";
    return traceOnlyEvent(nodeId, richText`${verb} ${members}`);
  },
};
