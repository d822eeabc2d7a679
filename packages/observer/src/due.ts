/**
 * Lists the messages and timers that are pending while time is frozen, in the order in which they
 * are due.
 */
import { nodeById, type ClusterNode, type ClusterView, type MessageFlight } from "./view.ts";

export type PendingEvent =
  /**
   * A message that awaits delivery. `leftUs` is the cluster time until delivery, or null if the
   * message is held until the user steps it through.
   */
  | { readonly kind: "message"; readonly flight: MessageFlight; readonly leftUs: number | null }
  | { readonly kind: "timer"; readonly node: ClusterNode; readonly leftUs: number };

/**
 * Returns the pending messages and timers of running nodes, earliest first. Messages that the user
 * must step through come last.
 */
export function pendingEventsOf(view: ClusterView): readonly PendingEvent[] {
  const due: PendingEvent[] = [];
  for (const flight of view.messages.values()) {
    if (!flight.held || nodeById(view, flight.target)?.health !== "running") continue;
    due.push({ kind: "message", flight, leftUs: flight.leftUs ?? null });
  }
  for (const node of view.nodes) {
    const { health, timerLeftUs: leftUs = null } = node;
    if (health === "running" && leftUs !== null) due.push({ kind: "timer", node, leftUs });
  }
  // Among simultaneous events, messages come before timers and are ordered by their send time.
  return due.toSorted(
    (a, b) => (a.leftUs ?? Infinity) - (b.leftUs ?? Infinity) || compareSimultaneous(a, b),
  );
}

function compareSimultaneous(a: PendingEvent, b: PendingEvent): number {
  if (a.kind === "timer") return b.kind === "timer" ? a.node.nodeId - b.node.nodeId : 1;
  return b.kind === "timer" ? -1 : a.flight.sentAtUs - b.flight.sentAtUs;
}
