/** The invariants that can be checked on a single node, from its disk and its previous state. */
import type { Violation } from "@raftarium/checker";
import type { Message } from "@raftarium/raft";
import type { Disk, Snapshot } from "./disk.ts";
import type { NodeState } from "./steps.ts";

/**
 * Checks that a granted vote or an acknowledgment is on stable storage before it is sent (Figure
 * 2).
 */
export function checkDurableBeforeSend(
  nodeId: number,
  to: number,
  message: Message,
  disk: Disk,
): Violation | null {
  const { hardState, snapshot, entries } = disk;
  if (message.type === "request-vote-response" && message.voteGranted && !message.preVote) {
    if (hardState.term > message.term) return null;
    if (hardState.term === message.term && hardState.votedFor === to) return null;
    return violation(
      nodeId,
      `node ${nodeId} grants node ${to} its vote in term ${message.term}, but its disk has term ` +
        `${hardState.term}, vote ${hardState.votedFor ?? "for nobody"}`,
    );
  }
  const index = acknowledgedIndexOf(message);
  const lastIndex = (snapshot?.metadata.index ?? 0) + entries.length;
  if (index <= lastIndex) return null;
  return violation(
    nodeId,
    `node ${nodeId} acknowledges index ${index} to ${to}; its log on disk ends at ${lastIndex}`,
  );
}

function acknowledgedIndexOf(message: Message): number {
  if (message.type === "append-entries-response" && message.success) return message.matchIndex;
  return message.type === "install-snapshot-response" && message.done ? message.snapshotIndex : 0;
}

/** Checks that a snapshot's index and term are those of the last entry in it. */
export function checkSnapshot(nodeId: number, snapshot: Snapshot | null): Violation | null {
  if (snapshot === null) return null;
  const { metadata, log } = snapshot;
  const { index, term } = metadata;
  if (log.length === index && Number.parseInt(log.at(-1)!, 10) === term) return null;
  const explanation = `node ${nodeId} stores ${log.join(" ")} as the snapshot of index ${index}, term ${term}`;
  return { invariant: "state-machine safety", explanation, nodeIds: [nodeId] };
}

function violation(nodeId: number, explanation: string): Violation {
  return { invariant: "persist before promise", explanation, nodeIds: [nodeId] };
}

/**
 * Checks that a read is not served below `floor`, the highest committed index when the read
 * arrived.
 */
export function checkReadIndex(nodeId: number, floor: number, index: number): Violation | null {
  if (index >= floor) return null;
  const explanation =
    `node ${nodeId} serves a read at index ${index}, but index ${floor} was committed ` +
    "before the read arrived";
  return { invariant: "linearizability", explanation, nodeIds: [nodeId] };
}

/** Checks the invariants that relate two consecutive states of a node, with no crash in between. */
export function checkTransition(before: NodeState, after: NodeState): Violation | null {
  const { nodeId, term } = before;
  const nodeIds = [nodeId];
  if (after.term < term) {
    const explanation = `node ${nodeId} went back from term ${term} to ${after.term}`;
    return { invariant: "monotonic", explanation, nodeIds };
  }
  if (after.commitIndex < before.commitIndex) {
    const explanation =
      `node ${nodeId} went back from commit index ${before.commitIndex} to ` +
      `${after.commitIndex}`;
    return { invariant: "monotonic", explanation, nodeIds };
  }
  if (after.term > term) return null;
  if (before.votedFor !== null && after.votedFor !== before.votedFor) {
    const explanation =
      `node ${nodeId} voted for ${before.votedFor} in term ${term}, then for ` +
      `${after.votedFor ?? "nobody"}`;
    return { invariant: "election safety", explanation, nodeIds };
  }
  const leads = before.role === "leader" && after.role === "leader";
  if (leads && before.log.some((entry, at) => after.log[at] !== entry)) {
    const explanation =
      `node ${nodeId} leads term ${term} and changes its own log from ${before.log.join(" ")} ` +
      `to ${after.log.join(" ")}`;
    return { invariant: "leader append-only", explanation, nodeIds };
  }
  return null;
}
