/** Describes the messages and timers that are pending while time is frozen. */
import type { Due, MessageKind, MessageSummary } from "@raftarium/observer";

const MESSAGE_NAMES: Record<MessageKind, string> = {
  append: "AppendEntries",
  heartbeat: "Heartbeat",
  vote: "RequestVote",
  "pre-vote": "PreVote",
  snapshot: "InstallSnapshot",
  transfer: "TimeoutNow",
  "read-index": "ReadIndex",
};

/**
 * Formats a pending event, such as "RequestVote reply 4 → 3 (granted)" or "Node 5's election
 * timeout".
 */
export function dueText(due: Due): string {
  if (due.kind === "timer") {
    const { nodeId, role } = due.node;
    return `Node ${nodeId}'s ${role === "leader" ? "next heartbeat" : "election timeout"}`;
  }
  const { source, target, message } = due.flight;
  const name = `${MESSAGE_NAMES[message.kind]}${message.reply ? " reply" : ""}`;
  const content = contentOf(message);
  return `${name} ${source} → ${target}${content === "" ? "" : ` (${content})`}`;
}

function contentOf(message: MessageSummary): string {
  const { kind, reply, success, entryCount, prevLogIndex, matchIndex } = message;
  if (kind === "vote" || kind === "pre-vote") {
    if (!reply) return "";
    return success ? "granted" : "rejected";
  }
  if (kind !== "append") return "";
  if (reply) return success ? `match ${matchIndex}` : "rejected";
  const first = prevLogIndex + 1;
  return entryCount === 1 ? `entry ${first}` : `entries ${first} to ${prevLogIndex + entryCount}`;
}
