/**
 * Distributes a node's observations to subscribers without slowing the node down. Excess
 * observations are batched or only counted, and the stream reports that.
 *
 * A node is "busy" when it produces more observations than a viewer can follow. It then batches its
 * index updates and log entries a few times a second, and samples its messages and requests. Other
 * observations are sent as usual.
 */
import type { NodeApi } from "@raftarium/node";
import { messageKey, type Observation, type ObservationBody } from "@raftarium/observer";
import type { PeerTransport } from "@raftarium/transport";
import { Sampler } from "./sampler.ts";

/** A node counts as busy if it produces more observations than this in one window. */
const OBSERVATIONS_PER_WINDOW_MAX = 100;
const WINDOW_MS = 100;
/** The interval at which a busy node flushes its batched index updates and log entries. */
const BUSY_WINDOW_MS = 250;
/**
 * The sample sizes per window, while the node is busy, for messages and for requests without a
 * request id.
 */
const MESSAGES_PER_BUSY_WINDOW = 16;
const REQUESTS_PER_BUSY_WINDOW = 4;
/**
 * Requests with a client-supplied id get a larger sample, because the client expects to see them.
 */
const NAMED_REQUESTS_PER_BUSY_WINDOW = 50;
/** Each request is observed when it starts, when it is proposed and when it finishes. */
const OBSERVATIONS_PER_REQUEST = 3;
/**
 * A subscriber with this many buffered observations is too slow. The observations are dropped, and
 * it is sent their count and the node's full state instead.
 */
const BUFFERED_MAX = 4096;
/** The interval at which state without events of its own is polled. */
const POLL_INTERVAL_MS = 100;
/** The time for which observations are buffered before they are sent as one batch. */
const FLUSH_MS = 10;
const BUSY_FLUSH_MS = 80;

/** The destination of one subscriber's observations. */
export interface ObservationSink {
  /**
   * Writes a batch. Returns false to apply backpressure until the subscription's `ready` is called.
   */
  write(observations: readonly Observation[]): boolean;
}

interface Subscriber {
  readonly sink: ObservationSink;
  buffer: Observation[];
  droppedCount: number;
  /**
   * The most recently dropped observation. Its timestamp is used when the subscriber is told about
   * the dropped observations.
   */
  lastDropped: Observation | null;
  blocked: boolean;
  /** The last sequence number sent to this subscriber, or 0 if none was sent. */
  sequence: number;
}

type HubNode = Pick<
  NodeApi<unknown>,
  "setObserver" | "observe" | "view" | "setObservationBatching" | "flushObservations"
>;

export class ObservationHub {
  readonly #node: HubNode;
  readonly #transport: Pick<PeerTransport, "setObserver">;
  readonly #subscribers = new Set<Subscriber>();
  readonly #messages = new Sampler(MESSAGES_PER_BUSY_WINDOW);
  readonly #requests = new Sampler(REQUESTS_PER_BUSY_WINDOW);
  readonly #namedRequests = new Sampler(NAMED_REQUESTS_PER_BUSY_WINDOW);
  /**
   * The keys of messages that were reported as held by the link gate. The outcome of these messages
   * is reported even while the node is busy and samples other messages.
   */
  readonly #heldMessages = new Set<string>();
  /** While this is set, new observations go to this subscriber only. */
  #exclusiveSubscriber: Subscriber | null = null;
  #flushTimer: NodeJS.Timeout | null = null;
  #windowTimer: NodeJS.Timeout | null = null;
  #pollTimer: NodeJS.Timeout | null = null;
  #poll: (() => boolean) | null = null;
  #busy = false;
  /** The number of times that the node's full state was sent, summed over all subscribers. */
  viewsSent = 0;
  /** The number of observations in the current window, including omitted ones. */
  #countInWindow = 0;
  #omittedMessages = 0;
  #omittedBytes = 0;
  #omittedRequests = 0;

  constructor(node: HubNode, transport: Pick<PeerTransport, "setObserver">) {
    this.#node = node;
    this.#transport = transport;
  }

  get observed(): boolean {
    return this.#subscribers.size > 0;
  }

  /**
   * Registers `poll`, which is called shortly after each observation (at most ten times a second),
   * and once after the last subscriber has left. If it returns true, it is called again even
   * without a new observation.
   */
  pollWhileObserved(poll: () => boolean): void {
    this.#poll = poll;
  }

  /** Schedules a poll, for state that may have changed without producing an observation. */
  schedulePoll(): void {
    if (!this.observed) return;
    this.#pollTimer ??= setTimeout(() => {
      this.#pollTimer = null;
      if (this.#poll?.() === true) this.schedulePoll();
    }, POLL_INTERVAL_MS);
  }

  /**
   * Sends the sink the node's full state, followed by all new observations. Call `ready` when the
   * sink has drained.
   */
  subscribe(sink: ObservationSink): { ready(): void; close(): void } {
    const subscriber: Subscriber = {
      sink,
      buffer: [],
      droppedCount: 0,
      lastDropped: null,
      blocked: false,
      sequence: 0,
    };
    this.#flushBatch();
    this.#subscribers.add(subscriber);
    if (this.#subscribers.size === 1) this.#start();
    this.#refreshOnly(subscriber);
    return {
      ready: () => {
        subscriber.blocked = false;
        this.#emitGap(subscriber);
        this.#flushSoon();
      },
      close: () => {
        this.#subscribers.delete(subscriber);
        if (this.#subscribers.size === 0) this.#stop();
      },
    };
  }

  /** Sends every subscriber the node's full state again, and the state of all peer connections. */
  refresh(): void {
    if (!this.observed) return;
    this.viewsSent += 1;
    this.#node.observe({ kind: "node-view", view: this.#node.view() });
    this.#transport.setObserver((body) => this.#node.observe(body));
  }

  /**
   * Sends the node's full state to one new or slow subscriber only, because it is too large to
   * resend to all of them.
   */
  #refreshOnly(subscriber: Subscriber): void {
    this.#exclusiveSubscriber = subscriber;
    this.refresh();
    this.#exclusiveSubscriber = null;
  }

  /**
   * Publishes a busy node's batch before a subscriber begins or resumes. Otherwise the view for that
   * subscriber would flush the batch, and no other subscriber would receive it.
   */
  #flushBatch(): void {
    const count = this.#node.flushObservations();
    this.#countInWindow += count;
  }

  /**
   * Decides whether a new request is reported to observers from start to finish, or only counted.
   * @param named true if the client supplied a request id, or the forwarding node reports the
   *   request
   */
  showsRequest(named: boolean): boolean {
    if (!this.observed) return false;
    const sample = named ? this.#namedRequests : this.#requests;
    if (sample.admits(sample.seen + 1)) return true;
    this.#omittedRequests += 1;
    this.#count(OBSERVATIONS_PER_REQUEST);
    this.#flushSoon();
    return false;
  }

  /** Reports a clean shutdown to remote observers, which cannot see the process exit. */
  announceShutdown(): void {
    if (!this.observed) return;
    const health = { health: "stopped", pid: process.pid, address: "", cause: "" } as const;
    this.#node.observe({ kind: "health-changed", ...health, lastWords: "" });
    for (const subscriber of this.#subscribers) this.#flush(subscriber);
  }

  close(): void {
    this.#subscribers.clear();
    this.#stop();
  }

  #start(): void {
    this.#node.setObserver((observation) => this.#publish(observation));
    this.#countInWindow = 0;
    this.#setBusy(false);
  }

  #stop(): void {
    this.#node.setObserver(null);
    this.#transport.setObserver(null);
    this.#heldMessages.clear();
    if (this.#flushTimer !== null) clearTimeout(this.#flushTimer);
    if (this.#windowTimer !== null) clearTimeout(this.#windowTimer);
    if (this.#pollTimer !== null) clearTimeout(this.#pollTimer);
    this.#flushTimer = null;
    this.#windowTimer = null;
    this.#pollTimer = null;
    this.#poll?.();
  }

  #count(observations: number): void {
    this.#windowTimer ??= setTimeout(() => this.#nextWindow(), WINDOW_MS);
    this.schedulePoll();
    this.#countInWindow += observations;
    if (!this.#busy && this.#countInWindow > OBSERVATIONS_PER_WINDOW_MAX) this.#setBusy(true);
  }

  /**
   * Starts a new measurement window. If the node is not busy, the window's timer starts only with
   * the next observation, so that an idle node can sleep.
   */
  #setBusy(busy: boolean): void {
    this.#busy = busy;
    for (const sample of [this.#messages, this.#requests, this.#namedRequests]) sample.begin(busy);
    if (this.#windowTimer !== null) clearTimeout(this.#windowTimer);
    this.#windowTimer = busy ? setTimeout(() => this.#nextWindow(), BUSY_WINDOW_MS) : null;
    this.#node.setObservationBatching(busy);
  }

  #nextWindow(): void {
    const count = this.#countInWindow + this.#node.flushObservations();
    const lengthInWindows = this.#busy ? BUSY_WINDOW_MS / WINDOW_MS : 1;
    const busy = count > OBSERVATIONS_PER_WINDOW_MAX * lengthInWindows;
    this.#countInWindow = 0;
    this.#setBusy(busy);
  }

  /**
   * Emits the counts of omitted messages and requests. They accompany every batch, so that a viewer
   * does not keep waiting for a `message-sent` observation that was omitted.
   */
  #emitOmitted(): void {
    if (this.#omittedMessages > 0) {
      const omitted = { count: this.#omittedMessages, bytes: this.#omittedBytes };
      this.#omittedMessages = 0;
      this.#omittedBytes = 0;
      this.#node.observe({ kind: "messages-omitted", ...omitted });
    }
    if (this.#omittedRequests > 0) {
      const count = this.#omittedRequests;
      this.#omittedRequests = 0;
      this.#node.observe({ kind: "requests-omitted", count });
    }
  }

  #publish(observation: Observation): void {
    const { body } = observation;
    this.#count(weightOf(body));
    if (
      isMessageObservation(body) &&
      !this.#trackHeldMessage(body) &&
      !this.#messages.admits(body.id.sequence)
    ) {
      this.#omittedMessages += 1;
      this.#omittedBytes += body.message.bytes;
      this.#flushSoon();
      return;
    }
    for (const subscriber of this.#exclusiveSubscriber === null
      ? this.#subscribers
      : [this.#exclusiveSubscriber]) {
      const { buffer } = subscriber;
      if (subscriber.droppedCount > 0) {
        subscriber.droppedCount += 1;
        subscriber.lastDropped = observation;
        continue;
      }
      if (buffer.length < BUFFERED_MAX) buffer.push(observation);
      else {
        subscriber.droppedCount = buffer.length + 1;
        subscriber.lastDropped = observation;
        subscriber.buffer = [];
      }
    }
    this.#flushSoon();
  }

  #trackHeldMessage(body: MessageObservation): boolean {
    if (body.kind === "message-arriving" && body.dueAtUs === 0) {
      this.#heldMessages.add(messageKey(body.id));
      return true;
    }
    if (this.#heldMessages.size === 0) return false;
    const key = messageKey(body.id);
    return body.kind === "message-arriving"
      ? this.#heldMessages.has(key)
      : this.#heldMessages.delete(key);
  }

  #flushSoon(): void {
    this.#flushTimer ??= setTimeout(
      () => {
        this.#emitOmitted();
        this.#flushTimer = null;
        for (const subscriber of this.#subscribers) this.#flush(subscriber);
      },
      this.#busy ? BUSY_FLUSH_MS : FLUSH_MS,
    );
  }

  #flush(subscriber: Subscriber): void {
    if (subscriber.blocked || subscriber.buffer.length === 0) return;
    const batch = subscriber.buffer;
    subscriber.buffer = [];
    subscriber.blocked = !subscriber.sink.write(renumbered(subscriber, batch));
  }

  /** Sends the number of dropped observations, followed by the node's full current state. */
  #emitGap(subscriber: Subscriber): void {
    if (subscriber.lastDropped !== null) this.#flushBatch();
    const { droppedCount, lastDropped } = subscriber;
    if (lastDropped === null) return;
    subscriber.droppedCount = 0;
    subscriber.lastDropped = null;
    subscriber.buffer.push({ ...lastDropped, body: { kind: "gap", droppedCount } });
    this.#refreshOnly(subscriber);
  }
}

/**
 * Renumbers a subscriber's observations consecutively, starting at the node's own sequence number.
 * Counted observations are not losses, so they must not leave gaps in the numbering.
 */
function renumbered(subscriber: Subscriber, batch: readonly Observation[]): Observation[] {
  return batch.map((observation) => {
    subscriber.sequence =
      subscriber.sequence === 0 ? observation.sequence : subscriber.sequence + 1;
    return { ...observation, sequence: subscriber.sequence };
  });
}

/** Returns an observation's weight toward the busy threshold: 1, plus 1 for each log entry. */
function weightOf(body: ObservationBody): number {
  return body.kind === "log-appended" ? 1 + body.entries.length : 1;
}

type MessageObservation = Extract<ObservationBody, { readonly message: unknown }>;

function isMessageObservation(body: ObservationBody): body is MessageObservation {
  switch (body.kind) {
    case "message-sent":
    case "message-arriving":
    case "message-received":
      return true;
    // Observations of lost messages are exempt from sampling.
    default:
      return false;
  }
}
