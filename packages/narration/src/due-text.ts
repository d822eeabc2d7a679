/** Describes the events that are pending while time is frozen. */
import type { PendingEvent, MessageSummary } from "@raftarium/observer";
import { messageName } from "./describe-messages.ts";

/**
 * Formats a pending event, such as "RequestVote reply 4 → 3 (granted)" or "Node 5's election
 * timeout".
 */
export function formatPendingEvent(due: PendingEvent): string {
  if (due.kind === "timer") {
    const { nodeId, role } = due.node;
    return `Node ${nodeId}'s ${role === "leader" ? "next heartbeat" : "election timeout"}`;
  }
  if (due.kind === "write") return `Node ${due.source}'s write to disk`;
  if (due.kind !== "message") return `Forwarded ${due.kind} ${due.source} → ${due.node.nodeId}`;
  const { source, target, message } = due.flight;
  const content = contentOf(message);
  return `${messageName(message)} ${source} → ${target}${content === "" ? "" : ` (${content})`}`;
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

/** Returns the label of a manual step on a message. The steps' own names are stored in links. */
export function messageStepName(what: string): string {
  return { copy: "duplicate", duplicate: "deliver a copy:" }[what] ?? what;
}
