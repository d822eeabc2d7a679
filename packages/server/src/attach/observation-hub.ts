/**
 * Hands a node's observations to its subscribers without ever slowing the node down. If there are
 * too many, some are counted, merged or left out, and the stream says so.
 *
 * A node with more observations than anybody could follow is busy. Then its numbers and entries are
 * sent together a few times a second, and only a sample of its messages and requests: enough to see
 * that there are many. Everything else is sent as always.
 */
import type { NodeApi } from "@raftarium/node";
import { messageKey, type Observation, type ObservationBody } from "@raftarium/observer";
import type { PeerTransport } from "@raftarium/transport";
import { Sample } from "./sample.ts";

/** A node is busy if it has more observations than this in one window. */
const OBSERVATIONS_PER_WINDOW_MAX = 100;
const WINDOW_MS = 100;
/** How often a busy node sends its numbers and entries. */
const BUSY_WINDOW_MS = 250;
/**
 * How many a busy node sends in one window: of messages, and of requests that their clients gave no
 * name.
 */
const MESSAGES_PER_BUSY_WINDOW = 16;
const REQUESTS_PER_BUSY_WINDOW = 4;
/** Named requests: the client that named one looks for it. */
const NAMED_REQUESTS_PER_BUSY_WINDOW = 50;
/** A request is started, proposed and finished. */
const OBSERVATIONS_PER_REQUEST = 3;
/** A reader that has this many waiting is too slow: it gets a gap and a fresh view instead. */
const BUFFERED_MAX = 4096;
/** How often those look who report what has no event of its own. */
const LOOK_MS = 100;
/** How long observations are gathered before they are handed over together. */
const FLUSH_MS = 10;
const BUSY_FLUSH_MS = 80;

/** Where one reader's observations go. */
export interface ObservationSink {
  /** Takes a batch; false: full, `ready` will be called when there is room again. */
  write(observations: readonly Observation[]): boolean;
}

interface Subscriber {
  readonly sink: ObservationSink;
  buffer: Observation[];
  droppedCount: number;
  /** The newest of what was dropped: the gap takes its stamp. */
  lastDropped: Observation | null;
  blocked: boolean;
  /** The last sequence handed to it; 0: none yet. */
  sequence: number;
}

type HubNode = Pick<
  NodeApi<unknown>,
  "setObserver" | "observe" | "view" | "gather" | "tellGathered"
>;

export class ObservationHub {
  readonly #node: HubNode;
  readonly #transport: Pick<PeerTransport, "setObserver">;
  readonly #subscribers = new Set<Subscriber>();
  readonly #messages = new Sample(MESSAGES_PER_BUSY_WINDOW);
  readonly #requests = new Sample(REQUESTS_PER_BUSY_WINDOW);
  readonly #namedRequests = new Sample(NAMED_REQUESTS_PER_BUSY_WINDOW);
  /** Messages that were observed to wait: they are followed to their end, however busy the node is. */
  readonly #followed = new Set<string>();
  /** If not null, only this subscriber gets the next observations. */
  #only: Subscriber | null = null;
  #flushTimer: NodeJS.Timeout | null = null;
  #windowTimer: NodeJS.Timeout | null = null;
  #lookTimer: NodeJS.Timeout | null = null;
  #look: (() => boolean) | null = null;
  #busy = false;
  /** Full views, to whomever. */
  viewsSent = 0;
  /** All observations in this window, sent or not. */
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
   * While there are subscribers, calls `look` soon after each observation, at most ten times a second;
   * and once when the last has left. True from it: it is to be called again, though nothing is observed.
   */
  whileObserved(look: () => boolean): void {
    this.#look = look;
  }

  /** There may be something new to look at, of which there is no observation. */
  lookSoon(): void {
    if (!this.observed) return;
    this.#lookTimer ??= setTimeout(() => {
      this.#lookTimer = null;
      if (this.#look?.() === true) this.lookSoon();
    }, LOOK_MS);
  }

  /** A full view first, then everything that follows. `ready`: the sink has room again. */
  subscribe(sink: ObservationSink): { ready(): void; close(): void } {
    const subscriber: Subscriber = {
      sink,
      buffer: [],
      droppedCount: 0,
      lastDropped: null,
      blocked: false,
      sequence: 0,
    };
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

  /** Sends everybody a fresh full view, and the state of all connections. */
  refresh(): void {
    if (!this.observed) return;
    this.viewsSent += 1;
    this.#node.observe({ kind: "node-view", view: this.#node.view() });
    this.#transport.setObserver((body) => this.#node.observe(body));
  }

  /** A full view is large, so only the subscriber that joined or was slow gets it. */
  #refreshOnly(subscriber: Subscriber): void {
    this.#only = subscriber;
    this.refresh();
    this.#only = null;
  }

  /**
   * Whether a new request is shown, from its start to its end; if not, it is counted. `named`: its
   * client gave it a name, or the node that forwarded it shows it.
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

  /** To those who don't watch the process itself: nothing more will come, and that is in order. */
  sayThatItLeaves(): void {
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
    this.#node.setObserver((observation) => this.#take(observation));
    this.#countInWindow = 0;
    this.#setBusy(false);
  }

  #stop(): void {
    this.#node.setObserver(null);
    this.#transport.setObserver(null);
    this.#followed.clear();
    if (this.#flushTimer !== null) clearTimeout(this.#flushTimer);
    if (this.#windowTimer !== null) clearTimeout(this.#windowTimer);
    if (this.#lookTimer !== null) clearTimeout(this.#lookTimer);
    this.#flushTimer = null;
    this.#windowTimer = null;
    this.#lookTimer = null;
    this.#look?.();
  }

  #count(observations: number): void {
    this.#windowTimer ??= setTimeout(() => this.#nextWindow(), WINDOW_MS);
    this.lookSoon();
    this.#countInWindow += observations;
    if (!this.#busy && this.#countInWindow > OBSERVATIONS_PER_WINDOW_MAX) this.#setBusy(true);
  }

  /** The window begins anew; unless the node is busy, with the next observation: an idle one sleeps. */
  #setBusy(busy: boolean): void {
    this.#busy = busy;
    for (const sample of [this.#messages, this.#requests, this.#namedRequests]) sample.begin(busy);
    if (this.#windowTimer !== null) clearTimeout(this.#windowTimer);
    this.#windowTimer = busy ? setTimeout(() => this.#nextWindow(), BUSY_WINDOW_MS) : null;
    this.#node.gather(busy);
  }

  #nextWindow(): void {
    const count = this.#countInWindow + this.#node.tellGathered();
    const lengthInWindows = this.#busy ? BUSY_WINDOW_MS / WINDOW_MS : 1;
    const busy = count > OBSERVATIONS_PER_WINDOW_MAX * lengthInWindows;
    this.#countInWindow = 0;
    this.#setBusy(busy);
  }

  /**
   * Sent with every batch, so that a viewer that waits for the sending of a message learns that it
   * won't be shown.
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

  #take(observation: Observation): void {
    const { body } = observation;
    this.#count(weightOf(body));
    if (isOfOneMessage(body) && !this.#follows(body) && !this.#messages.admits(body.id.sequence)) {
      this.#omittedMessages += 1;
      this.#omittedBytes += body.message.bytes;
      this.#flushSoon();
      return;
    }
    for (const subscriber of this.#only === null ? this.#subscribers : [this.#only]) {
      const { buffer } = subscriber;
      if (subscriber.droppedCount > 0) {
        subscriber.droppedCount += 1;
        subscriber.lastDropped = observation;
        continue;
      }
      foldInto(buffer, observation);
      if (buffer.length < BUFFERED_MAX) buffer.push(observation);
      else {
        subscriber.droppedCount = buffer.length + 1;
        subscriber.lastDropped = observation;
        subscriber.buffer = [];
      }
    }
    this.#flushSoon();
  }

  #follows(body: OfOneMessage): boolean {
    if (body.kind === "message-arriving" && body.dueAtUs === 0) {
      this.#followed.add(messageKey(body.id));
      return true;
    }
    if (this.#followed.size === 0) return false;
    const key = messageKey(body.id);
    return body.kind === "message-arriving" ? this.#followed.has(key) : this.#followed.delete(key);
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

  /** Says how much was lost, then how things are now. */
  #emitGap(subscriber: Subscriber): void {
    const { droppedCount, lastDropped } = subscriber;
    if (lastDropped === null) return;
    subscriber.droppedCount = 0;
    subscriber.lastDropped = null;
    subscriber.buffer.push({ ...lastDropped, body: { kind: "gap", droppedCount } });
    this.#refreshOnly(subscriber);
  }
}

/**
 * Numbers a subscriber's observations without gaps, beginning with the node's own number: what was
 * merged or counted is not lost, and only real losses may leave a gap.
 */
function renumbered(subscriber: Subscriber, batch: readonly Observation[]): Observation[] {
  return batch.map((observation) => {
    subscriber.sequence =
      subscriber.sequence === 0 ? observation.sequence : subscriber.sequence + 1;
    return { ...observation, sequence: subscriber.sequence };
  });
}

/** How many observations it counts as: one more for each entry. */
function weightOf(body: ObservationBody): number {
  return body.kind === "log-appended" ? 1 + body.entries.length : 1;
}

type OfOneMessage = Extract<ObservationBody, { readonly message: unknown }>;

function isOfOneMessage(body: ObservationBody): body is OfOneMessage {
  switch (body.kind) {
    case "message-sent":
    case "message-arriving":
    case "message-received":
      return true;
    // How a message is lost is always reported.
    default:
      return false;
  }
}

/** How far back an observation of the same kind may be for a new one to take its place. */
const FOLD_REACH = 12;

/**
 * Numbers that only grow are sent once a batch: removes the older one from `buffer`. The newer one
 * keeps its own place, after what it refers to.
 */
function foldInto(buffer: Observation[], { body }: Observation): void {
  if (
    body.kind !== "commit-advanced" &&
    body.kind !== "durable-advanced" &&
    body.kind !== "progress-changed" &&
    body.kind !== "timer-changed"
  ) {
    return;
  }
  const reach = Math.max(0, buffer.length - FOLD_REACH);
  for (let at = buffer.length - 1; at >= reach; at -= 1) {
    const older = (buffer[at] as Observation).body;
    if (older.kind === "role-changed" || older.kind === "node-view") return;
    if (older.kind !== body.kind) continue;
    if (
      body.kind === "progress-changed" &&
      older.kind === "progress-changed" &&
      body.progress.peerId !== older.progress.peerId
    ) {
      continue;
    }
    buffer.splice(at, 1);
    return;
  }
}
