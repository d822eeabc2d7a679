/**
 * The ways in which a unary call can end without its response, and a server that produces them. The
 * server writes HTTP/2 frames itself, because node:http2 cannot send several of these sequences.
 */
import { constants } from "node:http2";
import { createServer, type Socket } from "node:net";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { onTestFinished } from "vitest";
import { listenOnLoopback } from "./servers.ts";

export interface Ending {
  readonly name: string;
  /** The step at which the server fails. It has processed the request only at "response". */
  readonly step: "handshake" | "request" | "response";
  readonly act: (socket: Socket, streamId: number) => void;
}

const [DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY] = [0, 1, 3, 4, 6, 7];
const [END_STREAM, ACK, END_HEADERS] = [1, 1, 4];
const PREFACE_BYTES = 24;
const FRAME_HEADER_BYTES = 9;
const EMPTY_MESSAGE = Buffer.alloc(5);
const GRPC = { ":status": "200", "content-type": "application/grpc" };

function encodeWords(...words: number[]): Buffer {
  const bytes = Buffer.alloc(4 * words.length);
  for (const [at, word] of words.entries()) bytes.writeUInt32BE(word, 4 * at);
  return bytes;
}

function encodeFrame(type: number, flags: number, streamId: number, payload: Buffer): Buffer {
  const length = encodeWords(payload.length).subarray(1);
  return Buffer.concat([length, Buffer.of(type, flags), encodeWords(streamId), payload]);
}

/** Encodes each field as a literal (RFC 7541, section 6.2.2) of at most 126 bytes. */
function encodeHeaders(streamId: number, fields: Record<string, string>, flags = 0): Buffer {
  const literals = Object.entries(fields).map(([name, value]) =>
    Buffer.of(0, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)),
  );
  return encodeFrame(HEADERS, END_HEADERS | flags, streamId, Buffer.concat(literals));
}

const encodeResponse = (streamId: number, body: Buffer): Buffer =>
  Buffer.concat([encodeHeaders(streamId, GRPC), encodeFrame(DATA, 0, streamId, body)]);

const reset =
  (code: number): Ending["act"] =>
  (socket, streamId) =>
    socket.write(encodeFrame(RST_STREAM, 0, streamId, encodeWords(code)));
const goAway = (socket: Socket, lastStreamId: number, code: number): Socket =>
  socket.end(encodeFrame(GOAWAY, 0, 0, encodeWords(lastStreamId, code)));
const respond =
  (fields: Record<string, string>): Ending["act"] =>
  (socket, streamId) =>
    socket.write(encodeHeaders(streamId, fields, END_STREAM));
const fail = (code: number, more: Record<string, string> = {}): Ending["act"] =>
  respond({ ...GRPC, "grpc-status": `${code}`, "grpc-message": "scripted", ...more });

type Acts = Readonly<Record<string, Ending["act"]>>;

/** The error codes of RFC 9113, section 7. */
const ERROR_CODES = Array.from({ length: 14 }, (_, code) => code);
const actsFor = (codes: readonly number[], name: string, act: (code: number) => Ending["act"]) =>
  Object.fromEntries(codes.map((code) => [`${name} ${code}`, act(code)]));

const DISCONNECTS: Acts = {
  "a closed connection": (socket) => socket.end(),
  "a TCP reset": (socket) => socket.resetAndDestroy(),
};
const BREAKS: Acts = {
  ...DISCONNECTS,
  ...actsFor([0, 2, 8], "RST_STREAM with code", reset),
  "GOAWAY with code 7": (socket, streamId) => goAway(socket, streamId, 7),
};
const PARTIAL_RESPONSES: Readonly<Record<string, (streamId: number) => Buffer>> = {
  "the response's headers": (streamId) => encodeHeaders(streamId, GRPC),
  "a part of the response": (streamId) => encodeResponse(streamId, Buffer.of(0, 0, 0, 0, 2, 10)),
  "a response without a status": (streamId) => encodeResponse(streamId, EMPTY_MESSAGE),
};

const endingsAt = (step: Ending["step"], acts: Acts, suffix = ""): Ending[] =>
  Object.entries(acts).map(([name, act]) => ({ name: name + suffix, step, act }));

/** The endings that prove that a request was not processed, so that it may be sent again. */
export const ENDINGS_BEFORE_PROCESSING: readonly Ending[] = [
  ...endingsAt("handshake", DISCONNECTS, " in the handshake"),
  ...endingsAt("request", {
    "a refused stream": reset(constants.NGHTTP2_REFUSED_STREAM),
    "a GOAWAY that excludes the stream": (socket) => goAway(socket, 0, 0),
    "UNAVAILABLE with a definite failure": fail(14, { [OUTCOME_HEADER]: "failed" }),
  }),
];

/** The endings that a processed request can have, after which a write must not be sent again. */
export const ENDINGS_AFTER_PROCESSING: readonly Ending[] = [
  ...endingsAt("response", {
    ...DISCONNECTS,
    ...actsFor(
      ERROR_CODES.filter((code) => code !== constants.NGHTTP2_REFUSED_STREAM),
      "RST_STREAM with code",
      reset,
    ),
    ...actsFor(ERROR_CODES, "GOAWAY with code", (code) => (socket, id) => goAway(socket, id, code)),
    ...actsFor([429, 500, 502, 503, 504], "HTTP status", (code) =>
      respond({ ":status": `${code}` }),
    ),
    ...actsFor([1, 2, 4, 10, 13, 14], "gRPC status", fail),
    "NOT_FOUND with an unknown outcome": fail(5, { [OUTCOME_HEADER]: "unknown" }),
    "an invalid frame": (socket) => socket.end(encodeFrame(PING, 0, 0, Buffer.of(0))),
  }),
  ...Object.entries(PARTIAL_RESPONSES).flatMap(([part, encode]) =>
    endingsAt("response", BREAKS, ` after ${part}`).map((ending): Ending => ({
      ...ending,
      act: (socket, streamId) => socket.write(encode(streamId), () => ending.act(socket, streamId)),
    })),
  ),
];

export interface BrokenServer {
  readonly address: string;
  /** The number of requests that the server has processed. */
  processedCount: number;
}

/** Starts a server that fails once, and then responds to each call with an empty message. */
export async function serveBrokenCall(ending: Ending): Promise<BrokenServer> {
  let hasFailed = false;
  function failOnce(socket: Socket, step: Ending["step"], streamId = 0): boolean {
    if (hasFailed || ending.step !== step) return false;
    hasFailed = true;
    ending.act(socket, streamId);
    return true;
  }
  function onRequest(socket: Socket, streamId: number): void {
    if (failOnce(socket, "request", streamId)) return;
    state.processedCount += 1;
    if (failOnce(socket, "response", streamId)) return;
    socket.write(encodeResponse(streamId, EMPTY_MESSAGE));
    respond({ "grpc-status": "0" })(socket, streamId);
  }
  const sockets: Socket[] = [];
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.push(socket.on("error", () => undefined).resume());
    if (failOnce(socket, "handshake")) return;
    socket.write(encodeFrame(SETTINGS, 0, 0, Buffer.alloc(0)));
    readFrames(socket, (type, flags, streamId, payload) => {
      if (type === DATA && flags === END_STREAM) onRequest(socket, streamId);
      if (flags === ACK || !socket.writable) return;
      if (type === PING) socket.write(encodeFrame(PING, ACK, 0, payload));
      if (type === SETTINGS) socket.write(encodeFrame(SETTINGS, ACK, 0, Buffer.alloc(0)));
    });
  });
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const state = { address: `127.0.0.1:${await listenOnLoopback(server)}`, processedCount: 0 };
  return state;
}

function readFrames(
  socket: Socket,
  onFrame: (type: number, flags: number, streamId: number, payload: Buffer) => void,
): void {
  let bytes = Buffer.alloc(0);
  let at = PREFACE_BYTES;
  socket.on("data", (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]);
    while (at + FRAME_HEADER_BYTES <= bytes.length) {
      const end = at + FRAME_HEADER_BYTES + bytes.readUIntBE(at, 3);
      if (end > bytes.length) return;
      const payload = bytes.subarray(at + FRAME_HEADER_BYTES, end);
      onFrame(bytes[at + 3]!, bytes[at + 4]!, bytes.readUInt32BE(at + 5), payload);
      at = end;
    }
  });
}
