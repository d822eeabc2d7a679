/** Lists the events that are pending while time is frozen, in the order in which they are due. */
import type { BodyOf, DelayedEvent } from "./observation.ts";
import { nodeById, type ClusterNode, type ClusterView, type MessageFlight } from "./view.ts";

export type PendingEvent =
  /**
   * A message that awaits delivery. `leftUs` is the cluster time until delivery, or null if the
   * message is held until the user steps it through.
   */
  | { readonly kind: "message"; readonly flight: MessageFlight; readonly leftUs: number | null }
  | { readonly kind: "timer"; readonly node: ClusterNode; readonly leftUs: number }
  | (DelayedEvent & { readonly node: ClusterNode });

/** The number of delayed events that a node reports, which is as many as the web UI lists. */
export const DELAYED_EVENTS_MAX = 40;

/** Returns a frozen node's report of its timer, and of its delayed events, which must be sorted. */
export function createHeldReport(
  leftUs: number | null,
  delayed: readonly DelayedEvent[] = [],
): BodyOf<"timer-held"> {
  const events = delayed.slice(0, DELAYED_EVENTS_MAX);
  return { kind: "timer-held", leftUs, ...(events.length > 0 && { delayed: { events } }) };
}

/**
 * Returns the pending events of running nodes, earliest first. Messages that the user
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
    if (health !== "running") continue;
    if (leftUs !== null) due.push({ kind: "timer", node, leftUs });
    for (const event of node.delayedEvents ?? []) due.push({ ...event, node });
  }
  return due.toSorted(
    (a, b) => (a.leftUs ?? Infinity) - (b.leftUs ?? Infinity) || compareSimultaneous(a, b),
  );
}

/**
 * Divides the pending events into those that each Step runs. Real processes take one event at a time.
 * A simulation runs a whole instant, because its links record only the time.
 */
export function pendingStepsOf(
  view: ClusterView,
  isSimulated: boolean,
): readonly (readonly PendingEvent[])[] {
  const steps = Map.groupBy(pendingEventsOf(view), (due) =>
    isSimulated && due.leftUs !== null ? Math.max(0, due.leftUs) : due,
  );
  return [...steps.values()];
}

/** Orders delayed events first, then messages by their send time, and then timers. */
function compareSimultaneous(a: PendingEvent, b: PendingEvent): number {
  if (a.kind === "message" && b.kind === "message") return a.flight.sentAtUs - b.flight.sentAtUs;
  const rank = ({ kind }: PendingEvent): number => ["message", "timer"].indexOf(kind);
  return rank(a) - rank(b);
}
