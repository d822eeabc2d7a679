/**
 * Reads the playground's observer stream. An ordinary tab uses the generated gRPC-Web client. That
 * stream occupies one of the six HTTP/1.1 connections that all tabs share, and a proxy may buffer it,
 * so further tabs and pages behind a proxy prefer a WebSocket.
 */
import { fromBinary } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import { PLAYGROUND_PORT_HEADER } from "@raftarium/protocol/headers";
import {
  ObserveResponseSchema,
  ObserverService,
  type ObserveResponse,
} from "@raftarium/protocol/observer";

type OnResponse = (response: ObserveResponse) => void;

const SOCKET_PATH = `/${ObserverService.typeName}/${ObserverService.method.observe.name}`;
const LOOPBACK_HOSTS = new Set(["localhost", "127.0.0.1", "[::1]"]);
const STREAM_LOCK = "raftarium.stream";
/** The first response is sent at once, so a longer wait means that something buffers the stream. */
const FIRST_RESPONSE_MS_MAX = 10_000;

/** Passes each response to `onResponse` until the stream ends, fails or `signal` aborts. */
export async function observe(
  transport: Transport,
  onResponse: OnResponse,
  signal: AbortSignal,
): Promise<void> {
  // A browser that blocks site data refuses locks too.
  const hasRead =
    (await isServedDirectly(signal)) &&
    (await navigator.locks
      .request(
        STREAM_LOCK,
        { ifAvailable: true },
        (lock) => lock !== null && readUnlessBuffered(transport, onResponse, signal),
      )
      .catch(() => false));
  if (hasRead || signal.aborted || (await readSocket(onResponse, signal))) return;
  // Some proxies do not forward WebSockets.
  await readGrpcWeb(transport, onResponse, signal);
}

async function isServedDirectly(signal: AbortSignal): Promise<boolean> {
  if (!LOOPBACK_HOSTS.has(location.hostname)) return false;
  const { headers } = await fetch("/", { method: "HEAD", cache: "no-store", signal });
  return headers.get(PLAYGROUND_PORT_HEADER) === location.port;
}

async function readGrpcWeb(
  transport: Transport,
  onResponse: OnResponse,
  signal: AbortSignal,
): Promise<void> {
  const observer = createClient(ObserverService, transport);
  for await (const response of observer.observe({}, { signal })) onResponse(response);
}

/** Reads over gRPC-Web until the stream ends. Returns false if no response arrived in time. */
async function readUnlessBuffered(
  transport: Transport,
  onResponse: OnResponse,
  signal: AbortSignal,
): Promise<boolean> {
  const ended = new AbortController();
  const timer = setTimeout(() => ended.abort(), FIRST_RESPONSE_MS_MAX);
  let hasReceived = false;
  const receive: OnResponse = (response) => {
    hasReceived = true;
    clearTimeout(timer);
    onResponse(response);
  };
  // The caller reopens a broken stream, and the fallbacks report an error that persists.
  await readGrpcWeb(transport, receive, AbortSignal.any([signal, ended.signal])).catch(() => {});
  clearTimeout(timer);
  ended.abort();
  return hasReceived;
}

/**
 * Reads the stream over a WebSocket until it ends or `signal` aborts.
 *
 * @returns true if the socket ever opened. False means that the server is down or that a proxy does
 *   not forward WebSockets.
 */
function readSocket(onResponse: OnResponse, signal: AbortSignal): Promise<boolean> {
  const socket = new WebSocket(location.origin.replace(/^http/, "ws") + SOCKET_PATH);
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
