/**
 * Serves a Connect router on an HTTP/2 stream of the node's grpc-js server. `connectNodeAdapter`
 * needs a server's request and response objects, has no limit for the first message, and prints a
 * stack trace when a peer crashes.
 */
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ConnectRouter } from "@connectrpc/connect";
import { MESSAGE_PREFIX_BYTES, closeAfterFlush } from "@raftarium/grpc";
import { checkHelloSize } from "../exchange.ts";
import { InvalidFrameError } from "./frames.ts";

/** The router must have a handler for the request's path. */
export async function serveStream(
  router: ConnectRouter,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
): Promise<void> {
  const handler = router.handlers.find(({ requestPath }) => requestPath === headers[":path"])!;
  const closed = new AbortController();
  stream.on("close", () => closed.abort());
  const response = await handler({
    httpVersion: "2.0",
    method: "POST",
    url: `http://localhost${handler.requestPath}`,
    header: new Headers({ "content-type": headers["content-type"] ?? "" }),
    body: stream.pipe(limitHello(closed.signal)),
    signal: closed.signal,
  });
  if (!stream.destroyed && !stream.closed) {
    const { status, header = [], body = [], trailer = [] } = response;
    stream.respond({ ...Object.fromEntries(header), ":status": status }, { waitForTrailers: true });
    stream.on("wantTrailers", () => {
      stream.sendTrailers(Object.fromEntries(trailer));
      closeAfterFlush(stream);
    });
    await pipeline(body, stream).catch(() => stream.destroy());
  }
  // Discard the rest of a refused request, because a stream with unread data is never released.
  stream.unpipe().resume();
}

/** Passes a request's bytes on, but fails before Connect decodes an oversized first message. */
function limitHello(signal: AbortSignal): Transform {
  let start = Buffer.alloc(0);
  const limited = new Transform({
    signal,
    transform(chunk: Buffer, _encoding, done) {
      if (start.length >= MESSAGE_PREFIX_BYTES) return done(null, chunk);
      start = Buffer.concat([start, chunk.subarray(0, MESSAGE_PREFIX_BYTES)]);
      const problem =
        start.length < MESSAGE_PREFIX_BYTES ? null : checkHelloSize(start.readUInt32BE(1));
      done(problem === null ? null : new InvalidFrameError(problem), chunk);
    },
  });
  // Connect sees an error when it reads, but it does not read every request.
  return limited.on("error", () => undefined);
}
