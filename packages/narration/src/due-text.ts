/** Describes the messages and timers that are pending while time is frozen. */
import type { Due, MessageSummary } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";

/** Formats a pending event, such as "Node 4's vote reaches node 3" or "Node 5's timer ends". */
export function dueText(due: Due): string {
  if (due.kind === "timer") {
    const { nodeId, role } = due.node;
    return role === "leader" ? `Node ${nodeId}'s next heartbeat` : `Node ${nodeId}'s timer ends`;
  }
  const { source, target, message } = due.flight;
  return `${describeMessage(source, message)} reaches node ${target}`;
}

function describeMessage(source: NodeId, message: MessageSummary): string {
  const possessive = `Node ${source}'s`;
  const { kind, reply, success, entryCount, prevLogIndex, matchIndex } = message;
  const refused = reply && !success;
  switch (kind) {
    case "vote":
      if (!reply) return `${possessive} request for a vote`;
      return success ? `${possessive} vote` : `${possessive} refusal`;
    case "pre-vote":
      if (!reply) return `${possessive} request for a pre-vote`;
      return success ? `${possessive} pre-vote` : `${possessive} refusal`;
    case "heartbeat":
      return reply ? `${possessive} answer to a heartbeat` : `${possessive} heartbeat`;
    case "append": {
      if (refused) return `${possessive} refusal of an entry`;
      if (reply) return `${possessive} word that it has index ${matchIndex}`;
      const first = prevLogIndex + 1;
      return entryCount === 1
        ? `${possessive} entry ${first}`
        : `${possessive} batch of entries ${first} to ${prevLogIndex + entryCount}`;
    }
    case "snapshot":
      return reply
        ? `${possessive} answer to a part of the snapshot`
        : `${possessive} snapshot, a part of it,`;
    case "transfer":
      return `${possessive} word to take over`;
    case "read-index":
      return reply ? `${possessive} answer to a read` : `${possessive} question for a read`;
  }
}
