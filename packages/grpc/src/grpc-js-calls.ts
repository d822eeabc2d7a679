/** The `Call` adapter for grpc-js, which serves every call that the fast path leaves to it. */
import type { DescService } from "@bufbuild/protobuf";
import type { Server, ServerDuplexStream } from "@grpc/grpc-js";
import type { RpcError } from "@raftarium/protocol/rpc";
import {
  handlerOf,
  type BidiStreamCall,
  type Caller,
  type ClientCertificate,
  type Respond,
  type ServiceHandlers,
} from "./call.ts";
import type { ConnectionIdentity } from "./connection.ts";
import type { RequestDecoder } from "./decoding/decoder.ts";
import { IDENTITY_HEADER } from "./http2-streams.ts";
import { addService, type ServiceImplementation } from "./service.ts";
import { toGrpcJsError } from "./status-error.ts";

/**
 * The most general grpc-js call type. Each handler's own type exposes only the members that its
 * kind of call supports.
 */
type NativeCall = ServerDuplexStream<unknown, unknown> & { readonly request?: unknown };

/** Serves the handlers through grpc-js. Calls carry a certificate if the server uses `interceptStreams`. */
export function addHandlers<S extends DescService>(
  server: Server,
  service: S,
  handlers: ServiceHandlers<S>,
  decoder?: RequestDecoder,
): void {
  const entries = service.methods.map((method) => {
    const handle = handlerOf(handlers, method);
    const adapt = (call: NativeCall, done: Respond<unknown>): void =>
      handle(new GrpcJsCall(call), (error, response) =>
        done(error && toGrpcJsError(error), response),
      );
    return [method.localName, adapt];
  });
  addService(server, service, Object.fromEntries(entries) as ServiceImplementation<S>, decoder);
}

class GrpcJsCall implements Omit<BidiStreamCall<unknown, unknown>, "request">, Caller {
  readonly request: unknown;
  readonly caller: Caller = this;
  readonly peer: string;
  readonly certificate: ClientCertificate | undefined;
  readonly #call: NativeCall;

  constructor(call: NativeCall) {
    this.#call = call;
    this.request = call.request;
    const json = decodeURIComponent(this.header(IDENTITY_HEADER) ?? "{}");
    const { peer = call.getPeer(), certificate } = JSON.parse(json) as Partial<ConnectionIdentity>;
    this.peer = peer;
    this.certificate = certificate;
  }

  header(name: string): string | undefined {
    return this.#call.metadata.get(name)[0]?.toString();
  }

  get deadlineMs(): number {
    return Number(this.#call.getDeadline());
  }

  get cancelled(): boolean {
    return this.#call.cancelled;
  }

  onClose(listener: () => void): () => void {
    // grpc-js emits this event at the end of every call, not only when a call is canceled.
    this.#call.once("cancelled", listener);
    return () => void this.#call.off("cancelled", listener);
  }

  write(response: unknown, onSent?: () => void): boolean {
    if (!this.#call.writableEnded) return this.#call.write(response, onSent);
    // Drop a response that is written after the call has ended, because it would replace the call's
    // status.
    if (onSent !== undefined) process.nextTick(onSent);
    return false;
  }

  onDrain(listener: () => void): void {
    this.#call.on("drain", listener);
  }

  end(error?: RpcError): void {
    if (this.#call.writableEnded) return;
    if (error === undefined) this.#call.end();
    else this.#call.emit("error", toGrpcJsError(error));
  }

  onRequest(listener: (request: unknown) => void): void {
    this.#call.on("data", listener);
  }

  onRequestsEnd(listener: () => void): void {
    this.#call.on("end", listener);
  }

  pause(): void {
    this.#call.pause();
  }

  resume(): void {
    this.#call.resume();
  }
}
