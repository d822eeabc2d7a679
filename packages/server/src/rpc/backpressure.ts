/**
 * Limits the answers that clients have yet to read. Each stays in memory until its client takes it,
 * so answers for a client that asks for much and reads nothing must not all be made: beyond a limit
 * its requests wait, while those of others go on.
 */
import type { Call } from "@raftarium/grpc";

export interface UnsentLimits {
  /** The limit for one connection. */
  readonly unsentBytesPerClientMax: number;
  /** The limit for all connections together. */
  readonly unsentBytesMax: number;
}

/**
 * Answers up to this size are not counted: the call itself takes more memory. Most answers are that
 * small.
 */
export const COUNTED_BYTES_MIN = 1024;
/**
 * Answers up to this size are sent even when others have used up the limit: a put, or a get of one
 * key.
 */
export const SMALL_BYTES_MAX = 64 * 1024;

/** The share of what is left that one client may take. */
const PART_OF_REST_MAX = 0.25;
/**
 * How many bytes of answers are made in one turn of the event loop, so that other work of the node
 * gets its turn. Making 1 MiB takes some milliseconds.
 */
export const BYTES_PER_TURN_MAX = 2 * 1024 * 1024;

/** The part of a call that is needed here. */
export type Answered = Pick<Call, "caller" | "cancelled" | "onClose">;

interface Waiting {
  /** Nobody waits for it any more. */
  readonly over: () => boolean;
  readonly go: () => void;
}

/** One connection, while it has answers to read or requests that wait. */
interface Account {
  readonly peer: string;
  bytes: number;
  waiting: Waiting[];
}

export class UnsentAnswers {
  readonly #limits: UnsentLimits;
  /** The connection that was served last comes last. */
  readonly #accounts = new Map<string, Account>();
  bytes = 0;
  #bytesInTurn = 0;
  #waking = false;

  constructor(limits: UnsentLimits) {
    this.#limits = limits;
  }

  /** Connections that are kept in mind. */
  get size(): number {
    return this.#accounts.size;
  }

  /**
   * Calls `go` now, or once this client has read enough of what it asked for before; never, if the
   * request is over by then. False: it waits.
   */
  whenRoom(call: Answered, over: () => boolean, go: () => void): boolean {
    if (this.bytes > 0) {
      const account = this.#accountOf(call);
      if (account.waiting.length > 0 || !this.#hasRoom(account)) {
        this.#accounts.set(account.peer, account);
        account.waiting.push({ over, go });
        return false;
      }
    }
    go();
    return true;
  }

  /**
   * Counts an answer that is about to be sent, until it is sent or its call has ended. False: there
   * is no room for it, and it must not be sent.
   */
  add(call: Answered, bytes: number): boolean {
    // A call that has ended needs no memory, and its end won't be reported again.
    if (bytes < COUNTED_BYTES_MIN || call.cancelled) return true;
    const account = this.#accountOf(call);
    if (bytes > SMALL_BYTES_MAX && !this.#takes(account)) return false;
    this.#accounts.set(account.peer, account);
    account.bytes += bytes;
    this.bytes += bytes;
    this.#bytesInTurn += bytes;
    this.#wakeSoon();
    call.onClose(() => {
      account.bytes -= bytes;
      this.bytes -= bytes;
      this.#forgetIdle(account);
      this.#wakeSoon();
    });
    return true;
  }

  /** Why this client's request waits, or got no answer, and what to do. */
  reason(call: Answered): string {
    const { unsentBytesPerClientMax, unsentBytesMax } = this.#limits;
    return (
      "raftarium: too many answers wait to be read: " +
      `${this.#accountOf(call).bytes} bytes on this connection ` +
      `(limits.unsentBytesPerClientMax: ${unsentBytesPerClientMax}), ${this.bytes} on all ` +
      `(limits.unsentBytesMax: ${unsentBytesMax}); read them, or ask for less at a time`
    );
  }

  /** Drops the requests that nobody waits for any more. */
  sweep(): void {
    for (const account of this.#accounts.values()) {
      if (account.waiting.length === 0) continue;
      account.waiting = account.waiting.filter(({ over }) => !over());
      this.#forgetIdle(account);
    }
  }

  #accountOf(call: Answered): Account {
    const peer = call.caller.peer;
    return this.#accounts.get(peer) ?? { peer, bytes: 0, waiting: [] };
  }

  #forgetIdle({ peer, bytes, waiting }: Account): void {
    if (bytes === 0 && waiting.length === 0) this.#accounts.delete(peer);
  }

  /**
   * Whether an answer may be made. No client gets more than a share of what is left, so that others
   * get their answers even if many clients don't read.
   */
  #hasRoom({ bytes }: Account): boolean {
    if (this.#bytesInTurn >= BYTES_PER_TURN_MAX) return false;
    const { unsentBytesPerClientMax, unsentBytesMax } = this.#limits;
    const share = (unsentBytesMax - this.bytes) * PART_OF_REST_MAX;
    return bytes < SMALL_BYTES_MAX || bytes < Math.min(unsentBytesPerClientMax, share);
  }

  /**
   * Whether an answer that was made may be sent. Writes that were in progress together may exceed
   * their client's limit: they took effect, and their client must learn it. While there is room, an
   * answer may have any size.
   */
  #takes({ bytes }: Account): boolean {
    const { unsentBytesPerClientMax, unsentBytesMax } = this.#limits;
    const left = unsentBytesMax - this.bytes;
    return left > 0 && bytes < Math.max(unsentBytesPerClientMax, left);
  }

  #wakeSoon(): void {
    if (this.#waking) return;
    this.#waking = true;
    setImmediate(() => {
      this.#waking = false;
      this.#bytesInTurn = 0;
      this.#wake();
    });
  }

  /** One request of each client in turn, as long as there is room. */
  #wake(): void {
    for (const account of this.#accounts.values()) {
      if (account.waiting.length === 0 || !this.#hasRoom(account)) continue;
      const { over, go } = account.waiting.shift() as Waiting;
      // Moves it to the end of the list, where this loop gets to it again.
      this.#accounts.delete(account.peer);
      this.#accounts.set(account.peer, account);
      if (!over()) go();
      this.#forgetIdle(account);
    }
  }
}
