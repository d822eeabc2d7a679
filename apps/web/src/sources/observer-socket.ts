/**
 * Reads the observation stream over a WebSocket. A browser allows only six HTTP/1.1 connections per
 * origin across all tabs, but hundreds of WebSockets.
 */
import { fromBinary } from "@bufbuild/protobuf";
import {
  ObserveResponseSchema,
  ObserverService,
  type ObserveResponse,
} from "@raftarium/protocol/observer";

const PATH = `/${ObserverService.typeName}/${ObserverService.method.observe.name}`;

/**
 * Passes each response of the stream to `onResponse`, until the stream ends or `signal` aborts.
 *
 * @returns true if the socket ever opened. False means that the server is down or that a proxy does
 *   not forward WebSockets.
 */
export function readSocket(
  origin: string,
  onResponse: (response: ObserveResponse) => void,
  signal: AbortSignal,
): Promise<boolean> {
  const socket = new WebSocket(origin.replace(/^http/, "ws") + PATH);
  socket.binaryType = "arraybuffer";
  signal.addEventListener("abort", () => socket.close(), { once: true });
  let opened = false;
  socket.addEventListener("open", () => {
    opened = true;
  });
  socket.addEventListener("message", ({ data }: MessageEvent<ArrayBuffer>) => {
    onResponse(fromBinary(ObserveResponseSchema, new Uint8Array(data)));
  });
  return new Promise((resolve) => {
    socket.addEventListener("close", () => resolve(opened));
  });
}
