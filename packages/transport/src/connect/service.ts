/** Implements the generated RaftService on a Connect router, for one call that a peer has dialed. */
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { ConnectError, createConnectRouter, type Code } from "@connectrpc/connect";
import { RaftService, type Frame } from "@raftarium/protocol/raft";
import { RpcError, Status } from "@raftarium/protocol/rpc";
import type { ServerCall, ServerCallEvents } from "../call.ts";
import { FRAME_BYTES_MAX } from "../exchange.ts";
import { FrameQueue, receiveFrames } from "./frames.ts";
import { serveStream } from "./http2-adapter.ts";

const ROUTER_OPTIONS = { connect: false, grpcWeb: false, readMaxBytes: FRAME_BYTES_MAX };

export class ConnectServerCall extends FrameQueue implements ServerCall {
  readonly #events: ServerCallEvents;
  #closed = false;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, events: ServerCallEvents) {
    super();
    this.#events = events;
    const router = createConnectRouter(ROUTER_OPTIONS).service(RaftService, {
      exchange: (requests) => {
        // The two directions are independent: the node writes each response when it is ready.
        void this.#receive(requests);
        return this.messages();
      },
    });
    stream.on("close", () => this.#close());
    void serveStream(router, stream, headers);
  }

  reject({ code, details, trailers }: RpcError): void {
    // oxlint-disable-next-line no-unsafe-enum-assignment -- Connect's codes are gRPC's
    this.end(new ConnectError(details, code as Code, trailers));
    this.#close();
  }

  async #receive(requests: AsyncIterable<Frame>): Promise<void> {
    const error = await receiveFrames(requests, this.#events, () => this.ended);
    if (this.ended) return;
    if (error === null) this.#events.onEnd();
    else this.reject(new RpcError(Status.INVALID_ARGUMENT, error.rawMessage));
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.end();
    this.#events.onClose();
  }
}
