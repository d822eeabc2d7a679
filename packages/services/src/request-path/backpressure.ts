/**
 * Backpressure for unary responses. A response stays in memory until its client reads it, so once a
 * connection has too many buffered bytes, its further requests wait while those of other
 * connections proceed. The responses of streams count too; see stream-budget.ts.
 */
import { knob } from "@raftarium/knobs";
import type { Call } from "@raftarium/protocol/rpc";
import { assert } from "@raftarium/raft/assert";
import type { EventLoop } from "../base/event-loop.ts";

export interface BackpressureLimits {
  /** The limit on buffered response bytes for one connection. */
  readonly unsentBytesPerClientMax: number;
  /** The limit on buffered response bytes for all connections together. */
  readonly unsentBytesMax: number;
}

/**
 * The minimum size of a response that counts toward the limits. Most responses are smaller, and
 * take less memory than the call itself.
 */
export const COUNTED_BYTES_MIN = knob("backpressure.countedBytesMin", 1024, [1, 50]);
/**
 * Responses up to this size, such as to a put or a single-key get, are sent even if the total limit
 * is used up.
 */
export const SMALL_BYTES_MAX = knob("backpressure.smallBytesMax", 64 * 1024, [100, 1000]);

/**
 * The large results of batches may exceed `unsentBytesMax` by this much. Separate responses would have
 * been sent while later commands were applied, whereas a batch holds them all.
 */
const BATCH_ALLOWANCE_BYTES = 64 * 1024 * 1024;

/** The share of the remaining total limit that one connection may use. */
const REMAINING_SHARE_MAX = 0.25;
/**
 * The maximum number of response bytes built per turn of the event loop, so that other work is not
 * starved. Building 1 MiB takes a few milliseconds.
 */
export const BYTES_PER_TURN_MAX = knob("backpressure.bytesPerTurnMax", 2 * 1024 * 1024, [50, 2000]);

/** The part of a call that backpressure needs. */
export type BackpressureCall = Pick<Call, "caller" | "cancelled" | "onClose">;

interface WaitingRequest {
  /** Returns true if the request has ended and need not be resumed. */
  readonly hasEnded: () => boolean;
  readonly resume: () => void;
}

/**
 * The state of one connection. It exists while the connection has buffered responses or waiting
 * requests.
 */
interface Account {
  readonly peer: string;
  bytes: number;
  waiting: WaitingRequest[];
}

export class Backpressure {
  readonly loop: EventLoop;
  readonly limits: BackpressureLimits;
  /** The accounts by connection, from least to most recently served. */
  readonly #accounts = new Map<string, Account>();
  bytes = 0;
  #bytesInTurn = 0;
  #waking = false;

  constructor(limits: BackpressureLimits, loop: EventLoop) {
    this.loop = loop;
    this.limits = limits;
  }

  /** The number of connections that are being tracked. */
  get size(): number {
    return this.#accounts.size;
  }

  /**
   * Calls `resume` immediately and returns true if the connection is within its limits. Otherwise
   * returns false, and calls `resume` once the client has read enough, unless the request has ended
   * by then.
   */
  whenWritable(call: BackpressureCall, hasEnded: () => boolean, resume: () => void): boolean {
    if (this.bytes > 0) {
      const account = this.#accountOf(call);
      if (account.waiting.length > 0 || !this.#hasCapacity(account)) {
        this.#accounts.set(account.peer, account);
        account.waiting.push({ hasEnded, resume });
        return false;
      }
    }
    resume();
    return true;
  }

  /**
   * Counts a response as buffered until it has been sent or its call has ended. Returns false if
   * the response exceeds the limits and must not be sent.
   */
  add(call: BackpressureCall, bytes: number): boolean {
    if (!isCounted(call, bytes)) return true;
    if (bytes > SMALL_BYTES_MAX.value && !this.#maySend(this.#accountOf(call))) return false;
    this.addAdmitted(call, bytes);
    return true;
  }

  /** Returns true if a batch that already holds `batchBytes` of results may hold another result. */
  admitsBatchResult(batchBytes: number, resultBytes: number): boolean {
    if (resultBytes <= SMALL_BYTES_MAX.value) return true;
    return this.bytes + batchBytes < this.limits.unsentBytesMax + BATCH_ALLOWANCE_BYTES;
  }

  /** Counts a response that has passed the limits, as a whole or result by result. */
  addAdmitted(call: BackpressureCall, bytes: number): void {
    if (!isCounted(call, bytes)) return;
    const account = this.#accountOf(call);
    this.#accounts.set(account.peer, account);
    account.bytes += bytes;
    this.bytes += bytes;
    this.#bytesInTurn += bytes;
    this.#wakeSoon();
    call.onClose(() => {
      account.bytes -= bytes;
      this.bytes -= bytes;
      assert(this.bytes >= 0, "more response bytes were sent than were buffered");
      this.#deleteIfIdle(account);
      this.#wakeSoon();
    });
  }

  /** Returns the buffered bytes of a connection. */
  bytesOf(peer: string): number {
    return this.#accounts.get(peer)?.bytes ?? 0;
  }

  /**
   * The current limit of each connection. It is at most a share of the remaining budget, so that
   * many slow clients cannot starve the others.
   */
  get connectionBytesMax(): number {
    const { unsentBytesPerClientMax, unsentBytesMax } = this.limits;
    return Math.min(unsentBytesPerClientMax, (unsentBytesMax - this.bytes) * REMAINING_SHARE_MAX);
  }

  /**
   * Changes the buffered bytes of a connection and of the node. The two amounts differ for bytes
   * that several responses share.
   */
  adjust(peer: string, clientBytes: number, nodeBytes: number): void {
    const account = this.#accounts.get(peer) ?? { peer, bytes: 0, waiting: [] };
    this.#accounts.set(peer, account);
    account.bytes += clientBytes;
    this.bytes += nodeBytes;
    assert(this.bytes >= 0, "more stream bytes were sent than were buffered");
    if (clientBytes > 0) return;
    this.#deleteIfIdle(account);
    this.#wakeSoon();
  }

  /** Returns the error message for a request that was delayed or rejected by backpressure. */
  reason(call: BackpressureCall): string {
    const { unsentBytesPerClientMax, unsentBytesMax } = this.limits;
    return (
      "raftarium: too many responses are waiting to be read: " +
      `${this.#accountOf(call).bytes} bytes on this connection ` +
      `(limits.unsentBytesPerClientMax: ${unsentBytesPerClientMax}), ${this.bytes} on all ` +
      `(limits.unsentBytesMax: ${unsentBytesMax}); read them, or request less at a time`
    );
  }

  /** Drops the queued requests that were canceled or have otherwise ended. */
  sweep(): void {
    for (const account of this.#accounts.values()) {
      if (account.waiting.length === 0) continue;
      account.waiting = account.waiting.filter(({ hasEnded }) => !hasEnded());
      this.#deleteIfIdle(account);
    }
  }

  #accountOf(call: BackpressureCall): Account {
    const peer = call.caller.peer;
    return this.#accounts.get(peer) ?? { peer, bytes: 0, waiting: [] };
  }

  #deleteIfIdle({ peer, bytes, waiting }: Account): void {
    if (bytes === 0 && waiting.length === 0) this.#accounts.delete(peer);
  }

  /** Returns true if a response may be built for this connection. */
  #hasCapacity({ bytes }: Account): boolean {
    if (this.#bytesInTurn >= BYTES_PER_TURN_MAX.value) return false;
    return bytes < SMALL_BYTES_MAX.value || bytes < this.connectionBytesMax;
  }

  /**
   * Returns true if a response that is already built may be sent. Concurrent writes may exceed
   * their connection's limit, because they have taken effect and the client must learn that. As
   * long as some budget remains, a response of any size is accepted.
   */
  #maySend({ bytes }: Account): boolean {
    const { unsentBytesPerClientMax, unsentBytesMax } = this.limits;
    const remainingBytes = unsentBytesMax - this.bytes;
    return remainingBytes > 0 && bytes < Math.max(unsentBytesPerClientMax, remainingBytes);
  }

  #wakeSoon(): void {
    if (this.#waking) return;
    this.#waking = true;
    this.loop.soon(() => {
      this.#waking = false;
      this.#bytesInTurn = 0;
      this.#wake();
    });
  }

  /** Resumes waiting requests round-robin across connections, while the limits allow it. */
  #wake(): void {
    for (const account of this.#accounts.values()) {
      if (account.waiting.length === 0 || !this.#hasCapacity(account)) continue;
      const { hasEnded, resume } = account.waiting.shift() as WaitingRequest;
      // Move the client's account to the end of the map, so that this loop returns to it after the
      // other clients.
      this.#accounts.delete(account.peer);
      this.#accounts.set(account.peer, account);
      if (!hasEnded()) resume();
      this.#deleteIfIdle(account);
    }
  }
}

/** A canceled call is not counted, because it holds no memory and would never report its closing. */
function isCounted(call: BackpressureCall, bytes: number): boolean {
  return bytes >= COUNTED_BYTES_MIN.value && !call.cancelled;
}
