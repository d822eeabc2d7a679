/**
 * A connection whose bytes the client gate can hold. The HTTP servers read this stream instead of the
 * socket, so a fault also silences what they send by themselves, such as HTTP/2 ping acknowledgments.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";

/** The bytes that are held in each direction before backpressure applies, like a TCP buffer. */
const HELD_BYTES_MAX = 4 * 1024 * 1024;

/** The directions in which bytes pass. */
export type FlowDirection = "both" | "requests" | "none";

type Done = (error?: Error | null) => void;

const ignore = (): void => undefined;

export class GatedSocket extends Duplex {
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** Called with the bytes that the node sends. */
  onResponse: (bytes: Buffer) => void = ignore;
  readonly #socket: Socket;
  readonly #tcp: Socket;
  #flow: FlowDirection = "both";
  #requests: Buffer[] = [];
  #requestBytes = 0;
  #responses: Buffer[] = [];
  #responseBytes = 0;
  /** The callback of the write or the end that waits until responses pass again. */
  #blocked: Done | null = null;

  /** @param tcp the connection below `socket` if that is a TLS socket, which cannot be reset. */
  constructor(socket: Socket, tcp: Socket) {
    super({ allowHalfOpen: false });
    this.#socket = socket;
    this.#tcp = tcp;
    this.remoteAddress = socket.remoteAddress ?? "unknown";
    this.remotePort = socket.remotePort ?? 0;
    socket.on("data", (bytes: Buffer) => this.#receive(bytes));
    // Held bytes cannot be delivered once the client has closed its end.
    socket.on("end", () => (this.#flow === "both" ? this.push(null) : socket.destroy()));
    socket.on("timeout", () => this.emit("timeout"));
    socket.on("error", ignore);
    socket.on("close", () => {
      this.#requests = [];
      this.#responses = [];
      this.destroy();
    });
  }

  /** Changes the directions in which bytes pass, and delivers the held bytes of those directions. */
  setFlow(flow: FlowDirection): void {
    const before = this.#flow;
    this.#flow = flow;
    if (flow === before || this.#socket.destroyed) return;
    if (flow === "both") this.#releaseResponses();
    if (flow === "none" || this.destroyed) return;
    this.#requestBytes = 0;
    this.#socket.resume();
    for (const bytes of this.#requests.splice(0)) this.#receive(bytes);
  }

  /** Sends the client a TCP reset, and discards whatever is held. */
  reset(): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    // A socket that is shutting down cannot be reset.
    if (socket.writableEnded) socket.destroy();
    else this.#tcp.resetAndDestroy();
  }

  /** The HTTP/1.1 server calls this, as on a socket. */
  setTimeout(timeoutMs: number): this {
    this.#socket.setTimeout(timeoutMs);
    return this;
  }

  #receive(bytes: Buffer): void {
    if (this.#flow !== "none") {
      if (!this.push(bytes)) this.#socket.pause();
      return;
    }
    this.#requests.push(bytes);
    this.#requestBytes += bytes.length;
    if (this.#requestBytes >= HELD_BYTES_MAX) this.#socket.pause();
  }

  #releaseResponses(): void {
    if (this.#responses.length > 0) this.#socket.write(Buffer.concat(this.#responses.splice(0)));
    this.#responseBytes = 0;
    const blocked = this.#blocked;
    this.#blocked = null;
    if (this.destroyed) this.#socket.destroySoon();
    else blocked?.();
  }

  override _read(): void {
    if (this.#requestBytes < HELD_BYTES_MAX) this.#socket.resume();
  }

  override _writev(writes: { chunk: Buffer }[], done: Done): void {
    const chunks = writes.map(({ chunk }) => chunk);
    for (const chunk of chunks) this.onResponse(chunk);
    if (this.#flow === "both") {
      // A failed write closes the socket, which closes this stream.
      this.#socket.write(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks), () => done());
      return;
    }
    // The copy lets the writer reuse its buffers.
    const bytes = Buffer.concat(chunks);
    this.#responses.push(bytes);
    this.#responseBytes += bytes.length;
    if (this.#responseBytes < HELD_BYTES_MAX) done();
    else this.#blocked = done;
  }

  override _final(done: Done): void {
    const end = (): void => void this.#socket.end(() => done());
    if (this.#flow === "both") end();
    else this.#blocked = end;
  }

  override _destroy(error: Error | null, done: Done): void {
    // While responses are held, the client must not learn that the server has closed either.
    if (this.#flow === "both") this.#socket.destroy();
    done(error);
  }
}
