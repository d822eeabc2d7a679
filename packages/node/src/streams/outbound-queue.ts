/**
 * A bounded queue of messages to one peer, in which snapshot chunks do not block other messages.
 */
import { knob } from "@raftarium/knobs";
import type { Envelope } from "../ports.ts";
import { messageKindOf } from "@raftarium/observer";

export interface QueueLimits {
  /** Maximum number of queued messages per peer and direction. */
  readonly messagesMax: number;
  /** Maximum total size of the queued messages. */
  readonly bytesMax: number;
}

/**
 * Returns limits that hold twice the leader's flow-control window, and at least a second of a busy
 * leader's traffic. A queue that dropped part of a window would break the pipeline, which the
 * leader restarts only once per heartbeat.
 */
export function queueLimitsFor(window: {
  readonly inflightAppendsMax: number;
  readonly inflightBytesMax?: number;
}): QueueLimits {
  return {
    messagesMax: Math.max(4096, 2 * window.inflightAppendsMax),
    bytesMax: Math.max(32 * 1024 * 1024, 2 * (window.inflightBytesMax ?? 0)),
  };
}

/** The approximate size of an envelope without its payload. */
const OVERHEAD_BYTES = 64;
/** A waiting snapshot chunk is sent after at most this many other messages. */
const URGENT_PER_CHUNK = knob("peerStream.urgentPerChunk", 8, [1, 2]);

/**
 * Keeps two queues: one for snapshot chunks, and one for all other messages, which have priority
 * but cannot starve the chunks.
 *
 * On overflow it drops the oldest append (which the follower requests again), then the oldest
 * chunk, then the oldest other message. A new heartbeat replaces a queued one, since only the
 * latest matters.
 */
export class OutboundQueue {
  readonly #limits: QueueLimits;
  readonly #onOverflow: (envelope: Envelope) => void;
  readonly #urgent: Envelope[] = [];
  readonly #chunks: Envelope[] = [];
  bytes = 0;
  #urgentSinceChunk = 0;

  constructor(limits: QueueLimits, onOverflow: (envelope: Envelope) => void) {
    this.#limits = limits;
    this.#onOverflow = onOverflow;
  }

  get length(): number {
    return this.#urgent.length + this.#chunks.length;
  }

  push(envelope: Envelope): void {
    if (this.#urgent.length > 0 && messageKindOf(envelope.message) === "heartbeat") {
      const at = this.#urgent.findIndex(({ message }) => messageKindOf(message) === "heartbeat");
      if (at >= 0) this.#overflow(this.#urgent, at);
    }
    (envelope.message.type === "install-snapshot" ? this.#chunks : this.#urgent).push(envelope);
    this.bytes += envelopeBytesOf(envelope);
    while (this.length > this.#limits.messagesMax || this.bytes > this.#limits.bytesMax) {
      this.#dropOne();
    }
  }

  /**
   * Removes the next message to write. Pass false as `chunkAllowed` while the previous chunk is
   * still being written.
   */
  shift(chunkAllowed: boolean): Envelope | undefined {
    const chunkTurn = this.#urgent.length === 0 || this.#urgentSinceChunk >= URGENT_PER_CHUNK.value;
    const fromChunks = chunkAllowed && chunkTurn && this.#chunks.length > 0;
    const next = takeFirst(fromChunks ? this.#chunks : this.#urgent);
    if (next === undefined) return undefined;
    this.bytes -= envelopeBytesOf(next);
    this.#urgentSinceChunk = fromChunks ? 0 : this.#urgentSinceChunk + 1;
    return next;
  }

  /** Empties the queue and returns the removed messages. */
  clear(): Envelope[] {
    this.bytes = 0;
    return [...this.#urgent.splice(0), ...this.#chunks.splice(0)];
  }

  #dropOne(): void {
    const append = this.#urgent.findIndex(({ message }) => message.type === "append-entries");
    if (append >= 0) this.#overflow(this.#urgent, append);
    else this.#overflow(this.#chunks.length > 0 ? this.#chunks : this.#urgent, 0);
  }

  #overflow(queue: Envelope[], at: number): void {
    for (const envelope of queue.splice(at, 1)) {
      this.bytes -= envelopeBytesOf(envelope);
      this.#onOverflow(envelope);
    }
  }
}

/**
 * Removes the first message. The queue usually holds at most one message, in which case `pop` is
 * used so that V8 need not reallocate the array.
 */
function takeFirst(queue: Envelope[]): Envelope | undefined {
  return queue.length > 1 ? queue.shift() : queue.pop();
}

/** Returns the approximate size of a message: its payload plus a fixed overhead. */
export function envelopeBytesOf({ message }: Envelope): number {
  if (message.type === "append-entries") {
    return message.entries.reduce((sum, { data }) => sum + data.length + 16, OVERHEAD_BYTES);
  }
  return OVERHEAD_BYTES + (message.type === "install-snapshot" ? message.data.length : 0);
}
