/**
 * Serves the HTTP API over HTTP/2, on the same connections as gRPC. A TLS client that offers both `h2` and
 * `http/1.1` gets HTTP/2, and only the content type of each request tells whether it is a gRPC call.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { constants, createServer } from "node:http2";
import type { Server } from "@grpc/grpc-js";
import { takeNonGrpcStreams } from "@raftarium/grpc";
import { REQUEST_MS_MAX } from "./connections.ts";

/** Passes the server's non-gRPC requests to `listener`. Call this before the server accepts connections. */
export function serveHttp2Requests(server: Server, listener: RequestListener): void {
  // This server never listens. It wraps streams in the objects of Node.js's compatibility API.
  const compatibility = createServer((request, response) => {
    const { stream } = request;
    stream.setTimeout(REQUEST_MS_MAX, () => stream.close(constants.NGHTTP2_CANCEL));
    request.once("end", () => stream.setTimeout(0));
    listener(request as unknown as IncomingMessage, response as unknown as ServerResponse);
  });
  takeNonGrpcStreams(server, (stream, headers) => compatibility.emit("stream", stream, headers));
}
