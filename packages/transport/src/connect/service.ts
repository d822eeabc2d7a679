/** Implements the generated RaftService on a Connect router, for one call that a peer has dialed. */
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { ConnectError, createConnectRouter, type Code } from "@connectrpc/connect";
import type { Frame } from "@raftarium/protocol";
import { RaftService, type Frame as WireFrame } from "@raftarium/protocol/raft";
import { RpcError, Status } from "@raftarium/protocol/rpc";
import type { ServerCall, ServerCallEvents } from "../call.ts";
import { FrameWriter } from "../direct/framing.ts";
import { FRAME_BYTES_MAX } from "../exchange.ts";
import { FrameQueue, receiveFrames } from "./frames.ts";
import { serveStream } from "./http2-adapter.ts";

/** A larger response bypasses Connect. */
const COPIED_BYTES_MAX = 1024 * 1024;
const ROUTER_OPTIONS = { connect: false, grpcWeb: false, readMaxBytes: FRAME_BYTES_MAX };

export class ConnectServerCall extends FrameQueue implements ServerCall {
  readonly #events: ServerCallEvents;
  readonly #writer: FrameWriter;
  #closed = false;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, events: ServerCallEvents) {
    super();
    this.#events = events;
    this.#writer = new FrameWriter(stream);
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

  /** Connect would copy a large response several times in one turn, and so delay the heartbeats. */
  protected override bypass(frame: Frame, written?: () => void): boolean {
    const isLarge =
      frame.kind === "answers" &&
      frame.answers.some(({ message }) => message.length > COPIED_BYTES_MAX);
    if (isLarge) this.#writer.write(frame, written);
    return isLarge;
  }

  async #receive(requests: AsyncIterable<WireFrame>): Promise<void> {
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
