/**
 * Backpressure for long-lived streams of responses, such as watches. Their unread responses count
 * against the same limits as unary responses, but may use only half of each, so that a stalled
 * stream does not block requests.
 *
 * A stream asks before it sends. If it is refused, it drops the response and builds it again when
 * its turn comes, so a waiting stream holds no memory.
 */
import { knob } from "@raftarium/knobs";
import type { MessageInitShape, DescMessage } from "@bufbuild/protobuf";
import { Chunks, type ServerStreamCall } from "@raftarium/protocol/rpc";
import { FifoSet } from "@raftarium/kv";
import { assert } from "@raftarium/raft/assert";
import { SMALL_BYTES_MAX, type Backpressure } from "./backpressure.ts";
import type { EventLoop } from "../base/event-loop.ts";

/** The share of each backpressure limit that streams may use. */
const STREAM_SHARE = 0.5;
/** The share of the node's limit that streams may use even if unary responses have used it up. */
const STREAM_SHARE_MIN = 0.125;
/**
 * A stream without unread responses may always send this much, so that stalled streams do not delay
 * the ordinary events of other streams on their connection.
 */
const ALWAYS_ADMITTED_BYTES = knob("streamBudget.alwaysAdmittedBytes", 4 * 1024, [20, 100]);
/**
 * Streams without unread responses may still send one response per poll until their connection uses
 * this share of its limit, because the connection's stalled streams may never free memory.
 */
const IDLE_STREAM_SHARE = 0.75;
/**
 * The largest response that `IDLE_STREAM_SHARE` admits. It fits a batch of ordinary events from the
 * history.
 */
const IDLE_RESPONSE_BYTES_MAX = knob("streamBudget.idleResponseBytesMax", 512 * 1024, [100, 1000]);
/** The approximate memory of a buffered response, excluding its bytes. */
const RESPONSE_OVERHEAD_BYTES = 1024;
/** A chunk of at least this size counts once against the node's limit, however many streams send it. */
const SHARED_BYTES_MIN = knob("streamBudget.sharedBytesMin", 16 * 1024, [16, 500]);
/** A transport that copies responses needs up to this many times their size, as for JSON text. */
const COPY_FACTOR = 3;
/** The maximum number of streams that are resumed in one turn of the event loop. */
const RESUMED_PER_TURN_MAX = knob("streamBudget.resumedPerTurnMax", 256, [1, 2]);
const POLL_INTERVAL_MS = 100;
/**
 * While streams wait for the node's limit, a stream whose client has read nothing for this long is
 * aborted. Otherwise a few stalled clients would block large events for everyone.
 */
export const STALLED_MS_MAX = knob("streamBudget.stalledMsMax", 10_000, [1000]);

export type BudgetedCall = Pick<
  ServerStreamCall<unknown, MessageInitShape<DescMessage>>,
  "caller" | "write" | "onClose" | "abort" | "sharesChunks"
>;

/** The streams of one connection. */
interface Connection {
  readonly peer: string;
  bytes: number;
  streamCount: number;
  readonly waiting: FifoSet<StreamAccount>;
}

interface BufferedResponse {
  readonly clientBytes: number;
  /** The bytes that count against the node's limit, excluding `sharedChunks`. */
  readonly ownBytes: number;
  readonly sharedChunks: readonly Uint8Array[];
}

export class StreamBudget {
  /** The memory that the unread responses of all streams hold. */
  bytes = 0;
  readonly loop: EventLoop;
  readonly #backpressure: Backpressure;
  readonly #connections = new Map<string, Connection>();
  /** The connections with waiting streams, from least to most recently served. */
  readonly #waiting = new Set<Connection>();
  readonly #streams = new Set<StreamAccount>();
  readonly #referenceCounts = new Map<Uint8Array, number>();
  /** True while a stream waits for the node's limit rather than for that of its connection. */
  #isContended = false;
  #isWaking = false;
  #isPolling = false;

  constructor(backpressure: Backpressure) {
    this.#backpressure = backpressure;
    this.loop = backpressure.loop;
  }

  /** Returns the account of a call, which lasts until the call is over. */
  open(call: BudgetedCall): StreamAccount {
    const { peer } = call.caller;
    const connection = this.#connections.get(peer) ?? {
      peer,
      bytes: 0,
      streamCount: 0,
      waiting: new FifoSet(),
    };
    this.#connections.set(peer, connection);
    connection.streamCount += 1;
    const stream = new StreamAccount(this, connection, call);
    this.#streams.add(stream);
    call.onClose(() => this.#close(stream));
    return stream;
  }

  #close(stream: StreamAccount): void {
    if (!this.#streams.delete(stream)) return;
    const { connection } = stream;
    connection.waiting.delete(stream);
    stream.releaseAll();
    connection.streamCount -= 1;
    if (connection.streamCount > 0) return;
    assert(connection.bytes === 0, "a connection without streams must hold no responses");
    this.#connections.delete(connection.peer);
    this.#waiting.delete(connection);
  }

  /** Returns true if the connection may buffer more, assuming that it already has `moreBytes`. */
  hasCapacity({ peer, bytes }: Connection, moreBytes = 0): boolean {
    if (bytes + moreBytes < SMALL_BYTES_MAX.value) return true;
    const limit = this.#backpressure.connectionBytesMax;
    return bytes + moreBytes < limit * STREAM_SHARE && this.#backpressure.bytesOf(peer) < limit;
  }

  #fitsIdle({ connection, unreadCount }: StreamAccount, bytes: number, moreBytes = 0): boolean {
    if (unreadCount > 0 || bytes > IDLE_RESPONSE_BYTES_MAX.value) return false;
    if (bytes <= ALWAYS_ADMITTED_BYTES.value) return true;
    const limit = this.#backpressure.connectionBytesMax * IDLE_STREAM_SHARE;
    return this.#backpressure.bytesOf(connection.peer) + moreBytes < limit;
  }

  #hasNodeCapacity(moreBytes = 0): boolean {
    const { unsentBytesMax } = this.#backpressure.limits;
    const share = this.#backpressure.bytes < unsentBytesMax ? STREAM_SHARE : STREAM_SHARE_MIN;
    return this.bytes + moreBytes < unsentBytesMax * share;
  }

  /**
   * Returns true if the stream may send a response of this size now, and otherwise queues it.
   *
   * @param isResumed true if the stream has already waited, and so may overtake the waiting streams
   */
  admit(stream: StreamAccount, bytes: number, isResumed: boolean): boolean {
    const { connection } = stream;
    if (bytes <= ALWAYS_ADMITTED_BYTES.value && stream.unreadCount === 0) return true;
    const hasCapacity =
      this.hasCapacity(connection) || (isResumed && this.#fitsIdle(stream, bytes));
    if (hasCapacity && (isResumed || connection.waiting.size === 0)) {
      if (bytes <= SMALL_BYTES_MAX.value) return true;
      if (this.#hasNodeCapacity() && (isResumed || !this.#isContended)) return true;
      this.#isContended = true;
    }
    connection.waiting.add(stream);
    this.#waiting.add(connection);
    this.#pollSoon();
    return false;
  }

  /** Counts a response as buffered (`sign` 1) or as sent (`sign` -1). */
  count(connection: Connection, response: BufferedResponse, sign: 1 | -1): void {
    let nodeBytes = response.ownBytes;
    for (const chunk of response.sharedChunks) {
      const before = this.#referenceCounts.get(chunk) ?? 0;
      assert(before + sign >= 0, "a shared chunk must be buffered before it is sent");
      if (before + sign === 0) this.#referenceCounts.delete(chunk);
      else this.#referenceCounts.set(chunk, before + sign);
      if (before === 0 || before + sign === 0) nodeBytes += chunk.length;
    }
    connection.bytes += sign * response.clientBytes;
    this.bytes += sign * nodeBytes;
    this.#backpressure.adjust(connection.peer, sign * response.clientBytes, sign * nodeBytes);
    if (sign < 0) this.#wakeSoon();
  }

  #wakeSoon(): void {
    if (this.#isWaking || this.#waiting.size === 0) return;
    this.#isWaking = true;
    this.loop.soon(() => {
      this.#isWaking = false;
      this.#wake();
    });
  }

  /** Resumes as many streams as the limits have room for, taking the connections in turn. */
  #wake(): void {
    const resumed: StreamAccount[] = [];
    const served: Connection[] = [];
    let nodeBytes = 0;
    this.#isContended = false;
    for (const connection of this.#waiting) {
      let bytes = 0;
      while (resumed.length < RESUMED_PER_TURN_MAX.value && this.hasCapacity(connection, bytes)) {
        const stream = connection.waiting.shift();
        if (stream === undefined) break;
        if (stream.wantedBytes > SMALL_BYTES_MAX.value && !this.#hasNodeCapacity(nodeBytes)) {
          this.#isContended = true;
          connection.waiting.add(stream);
          break;
        }
        resumed.push(stream);
        bytes += stream.wantedBytes;
        nodeBytes += stream.wantedBytes;
      }
      if (bytes > 0 || connection.waiting.size === 0) served.push(connection);
    }
    for (const connection of served) {
      this.#waiting.delete(connection);
      if (connection.waiting.size > 0) this.#waiting.add(connection);
    }
    for (const stream of resumed) stream.resume();
    if (resumed.length > 0) this.#wakeSoon();
  }

  /** Polls while streams wait, because unary responses and stalled clients send no signal. */
  #pollSoon(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.loop.after(POLL_INTERVAL_MS, () => {
      this.#isPolling = false;
      if (this.#isContended) this.#abortStalled();
      this.#wake();
      this.#wakeIdle();
      if (this.#waiting.size > 0) this.#pollSoon();
    });
  }

  /** Resumes the streams whose clients have read everything, on connections that are over their limit. */
  #wakeIdle(): void {
    const resumed: StreamAccount[] = [];
    for (const connection of this.#waiting) {
      if (this.hasCapacity(connection)) continue;
      let bytes = 0;
      for (const stream of connection.waiting) {
        if (resumed.length === RESUMED_PER_TURN_MAX.value) break;
        if (!this.#fitsIdle(stream, stream.wantedBytes, bytes)) continue;
        resumed.push(stream);
        bytes += stream.wantedBytes;
      }
    }
    for (const stream of resumed) {
      stream.connection.waiting.delete(stream);
      stream.resume();
    }
  }

  #abortStalled(): void {
    const stalledSinceMs = this.loop.nowMs() - STALLED_MS_MAX.value;
    let count = 0;
    for (const stream of this.#streams) {
      if (this.#hasNodeCapacity() || count === RESUMED_PER_TURN_MAX.value) return;
      const { call, unreadCount, lastReadMs } = stream;
      if (unreadCount === 0 || lastReadMs > stalledSinceMs || call.abort === undefined) continue;
      call.abort();
      this.#close(stream);
      count += 1;
    }
  }
}

/** Sends the responses of one call, and counts them until its client has read them. */
export class StreamAccount {
  readonly connection: Connection;
  readonly call: BudgetedCall;
  /** The size of the response that was last refused. */
  wantedBytes = 0;
  /** The time at which the client last read a response, or last had none to read. */
  lastReadMs = 0;
  readonly #budget: StreamBudget;
  readonly #unread = new Set<BufferedResponse>();
  #retry: (() => void) | null = null;
  #isResumed = false;
  #isClosed = false;

  constructor(budget: StreamBudget, connection: Connection, call: BudgetedCall) {
    this.#budget = budget;
    this.connection = connection;
    this.call = call;
  }

  get unreadCount(): number {
    return this.#unread.size;
  }

  /** True if this stream has unread responses and its connection is over its limit. */
  get isBackedUp(): boolean {
    return this.#unread.size > 0 && !this.#budget.hasCapacity(this.connection);
  }

  /**
   * Returns true if a response of this size may be sent now. Otherwise returns false, and calls
   * `retry` when it is this stream's turn, unless the call is over by then.
   */
  admit(bytes: number, retry: () => void): boolean {
    if (this.#isClosed) return false;
    const isResumed = this.#isResumed;
    this.#isResumed = false;
    if (this.#budget.admit(this, bytes, isResumed)) return true;
    this.wantedBytes = bytes;
    this.#retry = retry;
    return false;
  }

  resume(): void {
    const retry = this.#retry;
    this.#retry = null;
    this.#isResumed = true;
    retry?.();
  }

  /** Sends an encoded response, and calls `onRead` when it has left the buffer. */
  write(encoded: Uint8Array | Chunks, onRead: () => void): void {
    if (this.#isClosed) return;
    const response = this.#describe(encoded);
    if (this.#unread.size === 0) this.lastReadMs = this.#budget.loop.nowMs();
    this.#unread.add(response);
    this.#budget.count(this.connection, response, 1);
    this.call.write(encoded as never, () => {
      if (!this.#unread.delete(response)) return;
      this.lastReadMs = this.#budget.loop.nowMs();
      this.#budget.count(this.connection, response, -1);
      onRead();
    });
  }

  #describe(encoded: Uint8Array | Chunks): BufferedResponse {
    const isShared = this.call.sharesChunks === true;
    const clientBytes = RESPONSE_OVERHEAD_BYTES + encoded.length * (isShared ? 1 : COPY_FACTOR);
    const sharedChunks =
      isShared && encoded instanceof Chunks
        ? encoded.list.filter(({ length }) => length >= SHARED_BYTES_MIN.value)
        : [];
    const ownBytes = sharedChunks.reduce((rest, { length }) => rest - length, clientBytes);
    return { clientBytes, ownBytes, sharedChunks };
  }

  /** Stops counting the unread responses, because some transports drop them without a callback. */
  releaseAll(): void {
    this.#isClosed = true;
    this.#retry = null;
    for (const response of this.#unread) this.#budget.count(this.connection, response, -1);
    this.#unread.clear();
  }
}
