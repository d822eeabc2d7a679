/**
 * The HTTP/2 flow-control windows of all connections. A stream carries at most one window per round
 * trip, and a receiver that stops reading buffers one window. A window is therefore wide while its
 * data is being read, and narrow where many streams may go unread:
 *
 * - Peer streams and the responses of relayed calls are always read, and have wide windows.
 * - Requests share one wide window per connection, and admission/request-windows.ts sizes their own.
 * - A client's responses have the window of `clientWindowBytes`.
 */
import type { Http2Session } from "node:http2";

/**
 * A link of 100 Mbit/s with a round trip of 200 ms holds 2.5 MB. A window needs more than twice as
 * much, because node:http2 renews it only after half of it has been read.
 */
export const WIDE_WINDOW_BYTES = 8 * 1024 * 1024;
/** Peers up to 0.9.0 announce this window, and get no wider one because they lack `fullDuplex`. */
export const OLD_PEER_WINDOW_BYTES = 1024 * 1024;
/** The default of HTTP/2. */
export const NARROW_WINDOW_BYTES = 65_535;
/**
 * The connection window for responses is the largest that HTTP/2 allows. A smaller one would save
 * no memory, because node:http2 renews it for unread data too. It would also starve new calls,
 * because a server spends a scarce window on its oldest streams.
 */
export const RESPONSE_CONNECTION_WINDOW_BYTES = 2 ** 31 - 1;

/**
 * Returns the stream window of a client's connection, whose busy watches share two wide windows.
 * Watches that stop being read one after another keep their earlier shares, which add up to 64 MiB,
 * and each may have passed one more share to its decoder. Unread watches thus buffer at most 128 MiB
 * and 256 KiB each, apart from one response each and the data in flight when the window narrows.
 */
export function clientWindowBytes(busyWatchCount: number): number {
  const shares = 2 ** Math.ceil(Math.log2(Math.max(2, busyWatchCount)));
  return Math.max(NARROW_WINDOW_BYTES, (2 * WIDE_WINDOW_BYTES) / shares);
}

/** Resizes the windows of all streams of a connection, because node:http2 cannot resize only one. */
export class StreamWindows {
  readonly #session: Http2Session;
  readonly #onChange: (() => void) | undefined;
  #wantedBytes: number;
  #sentBytes: number;
  #unacknowledgedCount = 0;

  /** @param onChange is called when a size has been sent or acknowledged */
  constructor(session: Http2Session, initialBytes: number, onChange?: () => void) {
    this.#onChange = onChange;
    this.#session = session;
    this.#wantedBytes = this.#sentBytes = initialBytes;
  }

  get isAcknowledged(): boolean {
    return this.#unacknowledgedCount === 0;
  }

  /** True if no data that a wider window allowed can still arrive. */
  get isNarrow(): boolean {
    return this.isAcknowledged && this.#sentBytes === NARROW_WINDOW_BYTES;
  }

  resize(bytes: number): void {
    this.#wantedBytes = bytes;
    if (bytes === this.#sentBytes || this.#session.destroyed) return;
    // Node.js ends a session that has more than ten unacknowledged SETTINGS frames. Only narrowing
    // is urgent.
    if (bytes > this.#sentBytes && this.#unacknowledgedCount > 0) return;
    this.#sentBytes = bytes;
    this.#unacknowledgedCount += 1;
    this.#session.settings({ initialWindowSize: bytes }, () => {
      this.#unacknowledgedCount -= 1;
      this.resize(this.#wantedBytes);
      this.#onChange?.();
    });
    this.#onChange?.();
  }
}
