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
  return `${cargoOf(source, message)} reaches node ${target}`;
}

function cargoOf(source: NodeId, message: MessageSummary): string {
  const own = `Node ${source}'s`;
  const { kind, reply, success, entryCount, prevLogIndex, matchIndex } = message;
  const refused = reply && !success;
  switch (kind) {
    case "vote":
      if (!reply) return `${own} request for a vote`;
      return success ? `${own} vote` : `${own} refusal`;
    case "pre-vote":
      if (!reply) return `${own} request for a pre-vote`;
      return success ? `${own} pre-vote` : `${own} refusal`;
    case "heartbeat":
      return reply ? `${own} answer to a heartbeat` : `${own} heartbeat`;
    case "append": {
      if (refused) return `${own} refusal of an entry`;
      if (reply) return `${own} word that it has index ${matchIndex}`;
      const first = prevLogIndex + 1;
      return entryCount === 1
        ? `${own} entry ${first}`
        : `${own} batch of entries ${first} to ${prevLogIndex + entryCount}`;
    }
    case "snapshot":
      return reply ? `${own} answer to a part of the snapshot` : `${own} snapshot, a part of it,`;
    case "transfer":
      return `${own} word to take over`;
    case "read-index":
      return reply ? `${own} answer to a read` : `${own} question for a read`;
  }
}
