/** The `Call` adapter for simulated connections. Requests and responses pass through the real codecs. */
import { PLAYGROUND_AGENT } from "@raftarium/protocol/headers";
import {
  CloseListeners,
  RpcError,
  Status,
  decodeMessage,
  encodeMessage,
  withReceivedBytes,
  type BidiStreamCall,
  type Caller,
} from "@raftarium/protocol/rpc";
import { setClientId, type EventLoop } from "@raftarium/services";
import type { CallListener, CallRequest, OpenCall } from "../base/calls.ts";

export class VirtualCall
  implements Omit<BidiStreamCall<unknown, unknown>, "request">, Caller, OpenCall
{
  readonly request: unknown;
  readonly caller: Caller = this;
  readonly peer: string;
  readonly certificate = undefined;
  readonly deadlineMs: number;
  readonly sendsChunks = true;
  readonly sharesChunks = true;
  cancelled = false;
  readonly #sent: CallRequest;
  readonly #listener: CallListener;
  readonly #loop: EventLoop;
  readonly #closeListeners = new CloseListeners();
  /** The callbacks of the responses that the client has not read. */
  readonly #unread: (() => void)[] = [];
  /** The requests that the handler has not taken. Null marks their end. */
  readonly #requests: (object | null)[] = [];
  #onRequest: ((request: unknown) => void) | undefined;
  #onRequestsEnd: (() => void) | undefined;
  #isPaused = false;
  #hasEnded = false;

  constructor(sent: CallRequest, listener: CallListener, loop: EventLoop) {
    this.#sent = sent;
    this.#listener = listener;
    this.#loop = loop;
    this.peer = sent.peer;
    this.deadlineMs = loop.wallMs() + (sent.timeoutMs ?? Infinity);
    this.request = sent.message && this.#receive(sent.message);
    if (sent.name !== undefined) setClientId(this, sent.name);
  }

  #receive(message: object): object {
    const { input } = this.#sent.method;
    const bytes = encodeMessage(input, message as never);
    return withReceivedBytes(decodeMessage(input, bytes), bytes);
  }

  header(name: string): string | undefined {
    const given = this.#sent.headers?.[name];
    return name === "user-agent" ? (given ?? this.#sent.name ?? PLAYGROUND_AGENT) : given;
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  write(response: unknown, onSent: () => void = ignore): boolean {
    if (this.#hasEnded) {
      this.#loop.soon(onSent);
      return false;
    }
    const { output } = this.#sent.method;
    const message = decodeMessage(output, encodeMessage(output, response as never));
    this.#unread.push(onSent);
    this.#listener.response(message as never, () =>
      this.#loop.soon(() => this.#unread.shift()?.()),
    );
    return true;
  }

  /** The buffer of a simulated connection has no limit, so it never has to drain. */
  onDrain(): void {}

  end(error?: RpcError): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#listener.end(error ?? null);
  }

  abort(): void {
    this.end(new RpcError(Status.CANCELLED, "the node has reset the stream"));
    this.#loop.soon(() => this.cancel());
  }

  onRequest(listener: (request: unknown) => void): void {
    this.#onRequest = listener;
  }

  onRequestsEnd(listener: () => void): void {
    this.#onRequestsEnd = listener;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#requests.length > 0) this.#loop.soon(() => this.#deliver());
  }

  send(message: object | null): void {
    this.#requests.push(message);
    this.#deliver();
  }

  #deliver(): void {
    while (!this.#isPaused && !this.#hasEnded && this.#requests.length > 0) {
      const message = this.#requests.shift();
      if (message) this.#onRequest?.(this.#receive(message));
      else this.#onRequestsEnd?.();
    }
  }

  cancel(): void {
    this.cancelled = true;
    this.#hasEnded = true;
    this.#closeListeners.notify();
    for (const onSent of this.#unread.splice(0)) onSent();
  }
}

function ignore(): void {}
