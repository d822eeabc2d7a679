/**
 * Widens the stream windows of the connections that upload large requests, within a bound on memory.
 *
 * A wide window also applies to the connection's requests that must wait, and node:http2 does not
 * report what a paused stream buffers. Such a request is therefore read ahead and counted, and is
 * paused only once the client has acknowledged a narrow window.
 */
import type { Http2Session } from "node:http2";
import type { Readable } from "node:stream";
import {
  NARROW_WINDOW_BYTES,
  StreamWindows,
  WIDE_WINDOW_BYTES,
  requestWindowBytes,
} from "../flow-control.ts";

/** The most bytes that a paused request buffers: a narrow window plus its stream's buffer. */
export const PAUSED_BYTES_MAX = 128 * 1024;
/** All windows narrow once this multiple of the request budget has been read ahead. */
const READ_AHEAD_FACTOR = 4;
/** The wide connections may then still have this multiple of the budget in flight. */
const IN_FLIGHT_FACTOR = 8;
/** Beyond this multiple, requests are rejected, because a client need not acknowledge a window. */
const OVERFLOW_FACTOR = 16;

interface Connection {
  readonly windows: StreamWindows;
  readonly held: Set<Readable>;
  /** The number of unary requests that have not been delivered. */
  requestCount: number;
}

export class RequestWindows {
  readonly #readAheadBytesMax: number;
  readonly #overflowBytes: number;
  readonly #wideCountMax: number;
  readonly #connections = new WeakMap<Http2Session, Connection>();
  /** The connections with wide windows, from least to most recently used. */
  readonly #wide = new Set<Connection>();
  #heldCount = 0;
  #readAheadBytes = 0;

  constructor(budgetBytes: number) {
    this.#readAheadBytesMax = READ_AHEAD_FACTOR * budgetBytes;
    this.#overflowBytes = OVERFLOW_FACTOR * budgetBytes;
    this.#wideCountMax = Math.floor((IN_FLIGHT_FACTOR * budgetBytes) / WIDE_WINDOW_BYTES);
  }

  /** Counts a request from its headers on, because a client may send the bodies one after another. */
  count(session: Http2Session | undefined, change: 1 | -1): void {
    if (session !== undefined) this.#connectionOf(session).requestCount += change;
  }

  /** Widens a connection's windows if there is room. Call it while an admitted request arrives. */
  widen(session: Http2Session | undefined, requestBytes: number): void {
    if (requestBytes <= NARROW_WINDOW_BYTES || session === undefined || session.destroyed) return;
    const connection = this.#connectionOf(session);
    const bytes = requestWindowBytes(session, connection.requestCount);
    if (bytes === NARROW_WINDOW_BYTES) return this.#narrow(connection);
    if (!this.#wide.delete(connection) && !this.#makeRoom()) return;
    this.#wide.add(connection);
    connection.windows.resize(bytes);
  }

  /**
   * Holds back a request's body, which may still emit data. Returns a function to call once, before
   * the caller resumes the body or after it has closed.
   *
   * @param session undefined for HTTP/1.1
   * @param onOverflow must discard the body, whose client has ignored the narrow window
   */
  hold(session: Http2Session | undefined, body: Readable, onOverflow: () => void): () => void {
    const connection = session && this.#connectionOf(session);
    let bytes = 0;
    const count = ({ length }: Buffer): void => {
      bytes += length;
      this.#readAheadBytes += length;
      if (this.#readAheadBytes < this.#readAheadBytesMax) return;
      for (const wide of this.#wide) this.#narrow(wide);
      if (this.#readAheadBytes > this.#overflowBytes) onOverflow();
    };
    this.#heldCount += 1;
    connection?.held.add(body);
    if (connection?.windows.isNarrow !== false) body.pause();
    // This listener comes first, because the others may end the hold.
    body.prependListener("data", count);
    return () => {
      body.off("data", count);
      connection?.held.delete(body);
      this.#heldCount -= 1;
      this.#readAheadBytes -= bytes;
    };
  }

  #makeRoom(): boolean {
    // Widening makes the paused bodies emit what they have buffered.
    const heldBytes = this.#readAheadBytes + this.#heldCount * PAUSED_BYTES_MAX;
    if (heldBytes >= this.#readAheadBytesMax) return false;
    if (this.#wide.size < this.#wideCountMax) return true;
    // A connection keeps its wide windows for at least one round trip.
    const oldest = [...this.#wide].find(({ windows }) => windows.isAcknowledged);
    if (oldest !== undefined) this.#narrow(oldest);
    return oldest !== undefined;
  }

  #narrow(connection: Connection): void {
    this.#wide.delete(connection);
    connection.windows.resize(NARROW_WINDOW_BYTES);
  }

  #connectionOf(session: Http2Session): Connection {
    const known = this.#connections.get(session);
    if (known !== undefined) return known;
    const held = new Set<Readable>();
    const windows = new StreamWindows(session, NARROW_WINDOW_BYTES, () => {
      for (const body of held) {
        if (windows.isNarrow) body.pause();
        else body.resume();
      }
    });
    const connection = { windows, held, requestCount: 0 };
    this.#connections.set(session, connection);
    session.once("close", () => this.#wide.delete(connection));
    return connection;
  }
}
