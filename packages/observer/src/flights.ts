/**
 * Tracks messages in flight. The sender and the receiver together report a message up to three
 * times (sent, arriving, ended). Any report may be missing, because either node may be killed
 * first, so tracking starts with whichever report comes first.
 */
import type { NodeId } from "@raftarium/raft";
import { dropOldest } from "./drop-oldest.ts";
import type { Mutable } from "./node-fold.ts";
import type { Observation } from "./observation.ts";
import {
  MESSAGES_IN_VIEW_MAX,
  ENDED_MESSAGE_RETENTION_US,
  messageKey,
  type ClusterView,
  type DropReason,
  type FlightEnd,
  type MessageFlight,
} from "./view.ts";

/** A message is discarded from the view this long after its last observation. */
const UNOBSERVED_US_MAX = 10_000_000;

type SentMessage = Pick<MessageFlight, "id" | "target" | "message" | "sentAtUs">;

/**
 * The shorter time after which an in-flight message is discarded from the view if its receiver
 * reports only a sample of its messages.
 */
const OMITTED_US_MAX = 100_000;

/**
 * Creates the tracking record (`MessageFlight`) for a message that is only known to have been sent.
 */
export function newFlight({ id, target, message, sentAtUs }: SentMessage): MessageFlight {
  return {
    key: messageKey(id),
    id,
    source: id.source,
    target,
    message,
    sentAtUs,
    dueAtUs: null,
    held: false,
    endedAtUs: null,
    end: null,
    dropReason: null,
  };
}

/**
 * Returns the next whole second, in microseconds. Expired messages are removed at whole seconds, so
 * that the view does not depend on the observation at which folding started.
 */
function nextSecond(us: number): number {
  return (Math.floor(us / 1_000_000) + 1) * 1_000_000;
}

export class MessageFlightTracker {
  #flights: Map<string, MessageFlight>;
  #shared = true;
  /**
   * The keys of the messages that are no longer in flight, sorted by the time at which their flight
   * ended.
   */
  #ended: { key: string; atUs: number }[] = [];
  #endedFrom = 0;
  #sweepAtUs: number;

  receivedCount: number;
  droppedCount: number;

  constructor(start: ClusterView) {
    this.#flights = new Map(start.messages);
    this.receivedCount = start.receivedCount;
    this.droppedCount = start.droppedCount;
    this.#sweepAtUs = nextSecond(start.timeUs);
    for (const flight of start.messages.values()) {
      if (flight.endedAtUs !== null) this.#ended.push({ key: flight.key, atUs: flight.endedAtUs });
    }
    this.#ended.sort((a, b) => a.atUs - b.atUs);
  }

  apply(observation: Observation, nowUs: number, isPaused: (nodeId: NodeId) => boolean): void {
    const { body, timeUs } = observation;
    switch (body.kind) {
      case "message-sent": {
        const { id, target, message } = body;
        const flight = newFlight({ id, target, message, sentAtUs: timeUs });
        if (!this.#flights.has(flight.key)) this.#writableFlights().set(flight.key, flight);
        break;
      }
      case "message-arriving": {
        const flight: Mutable<MessageFlight> = newFlight(body);
        const end = this.#flights.get(flight.key)?.end ?? null;
        // A message that was already received can arrive again as a duplicate.
        if (end !== null && end !== "received") break;
        flight.held = body.dueAtUs === 0;
        flight.dueAtUs = flight.held ? null : body.dueAtUs;
        if (body.leftUs !== undefined) flight.leftUs = body.leftUs;
        this.#writableFlights().set(flight.key, flight);
        break;
      }
      case "message-received":
      case "message-dropped": {
        const known = this.#flights.get(messageKey(body.id));
        const flight = known ?? newFlight(body);
        const end = body.kind === "message-received" ? "received" : "dropped";
        this.#finish(flight, end, timeUs, body.kind === "message-dropped" ? body.reason : null);
        break;
      }
      case "messages-omitted":
        this.#expire(timeUs - OMITTED_US_MAX, ({ target }) => target === observation.nodeId);
        break;
      case "heartbeats-omitted":
        this.#expire(Infinity, () => true);
        break;
      default:
        break;
    }
    this.#prune(nowUs, isPaused);
  }

  /**
   * Stops tracking the in-flight messages that satisfy `matches` and have not been observed since
   * `sinceUs`. Held messages are kept.
   */
  #expire(sinceUs: number, matches: (flight: MessageFlight) => boolean): void {
    for (const flight of this.#flights.values()) {
      const isOpen = flight.end === null && !flight.held;
      const lastObservedUs = flight.dueAtUs ?? flight.sentAtUs;
      if (isOpen && lastObservedUs < sinceUs && matches(flight))
        this.#writableFlights().delete(flight.key);
    }
  }

  /**
   * Called when a receiver's process exits. Marks the messages that its fault-injection gate was
   * holding or delaying as lost.
   */
  receiverEnded(target: NodeId, atUs: number): void {
    for (const flight of this.#flights.values()) {
      // A message that has not reached the receiver's process may still be delivered after the
      // receiver restarts.
      const inGate = flight.held || flight.dueAtUs !== null;
      if (flight.target === target && inGate) this.#finish(flight, "lost", atUs, null);
    }
  }

  snapshot(): ReadonlyMap<string, MessageFlight> {
    this.#shared = true;
    return this.#flights;
  }

  #writableFlights(): Map<string, MessageFlight> {
    if (this.#shared) {
      this.#flights = new Map(this.#flights);
      this.#shared = false;
    }
    return this.#flights;
  }

  #finish(flight: MessageFlight, end: FlightEnd, atUs: number, reason: DropReason | null) {
    if (flight.end !== null) return;
    if (end === "received") this.receivedCount += 1;
    else this.droppedCount += 1;
    this.#writableFlights().set(flight.key, {
      ...flight,
      held: false,
      end,
      endedAtUs: atUs,
      dropReason: reason,
    });
    // Timestamps are only slightly out of order, so search for the insertion point from the end.
    let at = this.#ended.length;
    while (at > this.#endedFrom && (this.#ended[at - 1]?.atUs ?? 0) > atUs) at -= 1;
    this.#ended.splice(at, 0, { key: flight.key, atUs });
  }

  /**
   * Stops tracking messages in this order: those that ended before the retention period, those that
   * timed out, and the oldest ones above the size limit.
   */
  #prune(nowUs: number, isPaused: (nodeId: NodeId) => boolean): void {
    for (; this.#endedFrom < this.#ended.length; this.#endedFrom += 1) {
      const next = this.#ended[this.#endedFrom];
      if (next === undefined || next.atUs + ENDED_MESSAGE_RETENTION_US > nowUs) break;
      // The message may already have been removed, or replaced by a duplicate that is still in
      // flight.
      if (this.#flights.get(next.key)?.endedAtUs === next.atUs)
        this.#writableFlights().delete(next.key);
    }
    if (this.#endedFrom > 1024) {
      this.#ended = this.#ended.slice(this.#endedFrom);
      this.#endedFrom = 0;
    }
    if (nowUs >= this.#sweepAtUs) {
      this.#sweepAtUs = nextSecond(nowUs);
      this.#expire(nowUs - UNOBSERVED_US_MAX, ({ target }) => !isPaused(target));
    }
    if (this.#flights.size > MESSAGES_IN_VIEW_MAX)
      dropOldest(this.#writableFlights(), MESSAGES_IN_VIEW_MAX);
  }
}
