/** Tests the admission queue with a manual clock, and that sockets and every kind of call obey it. */
import { once } from "node:events";
import { connect, createServer } from "node:http2";
import { Duplex } from "node:stream";
import { gzipSync } from "node:zlib";
import type { DescMethod } from "@bufbuild/protobuf";
import { Server } from "@grpc/grpc-js";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { pathOf, type BidiStreamCall } from "@raftarium/protocol/rpc";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { RequestDecoder } from "../decoding/decoder.ts";
import { DEFAULT_REQUEST_LIMITS } from "../decoding/limits.ts";
import { BLOCKING_RESERVATION_MS } from "../fast-path/fast-path.ts";
import { FastPath, JsonCalls, RequestBudget, createAdmission, httpPathsOf } from "../index.ts";
import { createManualQueue } from "../testing/manual-turns.ts";
import { bindGrpcServer, listenOnLoopback } from "../testing/servers.ts";
import { OVERRUN_MS_MAX, TURN_MS_MAX } from "./admission-queue.ts";
import type { Admission } from "./admission.ts";
import { PacedSocket } from "./paced-socket.ts";
import { HTTP1_SLICE_BYTES, HTTP2_SLICE_FRAMES, Http2Slicer } from "./slices.ts";

test("tasks run at once until the turn's time is used up, and then round-robin by connection", async () => {
  const { queue, spend, nextTurn } = createManualQueue();
  const served: string[] = [];
  for (const name of ["a1", "a2", "a3", "a4", "a5", "b1"]) {
    queue.run(name.charAt(0), () => {
      served.push(name);
      spend(TURN_MS_MAX / 2);
    });
  }
  expect(served.splice(0)).toEqual(["a1", "a2"]);
  await nextTurn();
  expect(served.splice(0)).toEqual(["a3", "b1"]);
  await nextTurn();
  expect(served).toEqual(["a4", "a5"]);
});

test("the queue runs no task in the turn after a task that far exceeded the budget", async () => {
  const { queue, spend, nextTurn } = createManualQueue();
  let hasRun = false;
  queue.run("a", () => spend(TURN_MS_MAX + OVERRUN_MS_MAX));
  queue.run("b", () => (hasRun = true));
  await nextTurn();
  expect(hasRun).toBe(false);
  await nextTurn();
  expect(hasRun).toBe(true);
});

test("a paced socket delivers bytes in order, and waits while the turn's budget is used up or its reader is paused", async () => {
  const { queue, spend, nextTurn } = createManualQueue();
  const socket = new Duplex({ read: () => undefined });
  const slices: Buffer[] = [];
  const paced = new PacedSocket(socket, queue, "http1").on("data", (slice: Buffer) => {
    slices.push(slice);
    spend();
  });
  await nextTurn();
  const sent = [Buffer.alloc(4 * HTTP1_SLICE_BYTES, "abc"), Buffer.from("end")];
  for (const bytes of sent) socket.push(bytes);
  await nextTurn();
  expect([slices.length, socket.isPaused()]).toEqual([2, true]);
  paced.pause();
  for (let turn = 0; turn < 3; turn += 1) await nextTurn();
  expect(paced.readableLength).toBe(HTTP1_SLICE_BYTES);
  paced.resume();
  for (let turn = 0; turn < 4; turn += 1) await nextTurn();
  expect(Buffer.concat(slices).equals(Buffer.concat(sent))).toBe(true);
  socket.destroy();
  await nextTurn();
  expect(paced.destroyed).toBe(true);
});

test("an HTTP/2 slice has a limited number of frames, wherever the previous read ended", () => {
  const frameOf = (length: number): Buffer => {
    const frame = Buffer.alloc(9 + length, 0xff);
    frame.writeUIntBE(length, 0, 3);
    return frame;
  };
  const start = Buffer.concat([Buffer.alloc(24, 0xff), frameOf(300)]);
  const burst = Buffer.alloc(1000 * 14, frameOf(5));
  for (let split = 1; split < start.length; split += 1) {
    const slicer = new Http2Slicer();
    const reads = [start.subarray(0, split), start.subarray(split), burst];
    expect(reads.map((bytes) => slicer.next(bytes))).toEqual([
      split,
      start.length - split,
      HTTP2_SLICE_FRAMES * 14,
    ]);
  }
});

/** Serves a method that never responds, and returns a function that calls it with a message. */
async function serve(
  method: DescMethod,
  encoding: string,
  admission: Admission,
  onRequest: () => void,
  onOpen = (call: BidiStreamCall): void => call.onRequest(onRequest),
) {
  const isBidi = method.methodKind === "bidi_streaming";
  const handle = (call: BidiStreamCall): void => (isBidi ? onOpen(call) : onRequest());
  const handlers = { [method.localName]: handle } as never;
  const server = new Server({ "grpc.enable_channelz": 0 });
  new FastPath(server, admission).add(method.parent, handlers, {
    mayBlock: method.parent === Lock,
  });
  const jsonCalls = new JsonCalls(admission.decoder, admission.budget, admission.queue);
  jsonCalls.add(method.parent, handlers);
  const gateway = createServer((request, response) =>
    jsonCalls.answer(
      httpPathsOf(method)[0]!,
      Buffer.from("{}"),
      request as never,
      response as never,
    ),
  );
  const address =
    encoding === "json"
      ? `127.0.0.1:${await listenOnLoopback(gateway)}`
      : await bindGrpcServer(server);
  const session = connect(`http://${address}`);
  onTestFinished(() => {
    session.destroy();
    server.forceShutdown();
    gateway.close();
  });
  await once(session, "connect");
  const headers = {
    ":method": "POST",
    ":path": pathOf(method),
    "content-type": "application/grpc",
  };
  return async (message: Buffer): Promise<void> => {
    const bytes = encoding === "gzip" ? gzipSync(message) : message;
    const prefix = Buffer.alloc(5, encoding === "gzip" ? 1 : 0);
    prefix.writeUInt32BE(bytes.length, 1);
    const stream = session.request({ ...headers, "grpc-encoding": encoding });
    await once(stream.end(Buffer.concat([prefix, bytes])), "finish");
    // A ping can overtake the request, so only the second one proves that the server has seen it.
    for (let count = 0; count < 2; count += 1)
      await new Promise((resolve) => session.ping(resolve));
  };
}

const METHODS = [
  KV.method.put,
  Lock.method.lock,
  Election.method.observe,
  Lease.method.leaseKeepAlive,
];

describe.each(["identity", "gzip", "json"])("with the encoding %s", (encoding) => {
  test.each(METHODS)("expensive $name requests are served in separate turns", async (method) => {
    const { queue, spend, nextTurn } = createManualQueue();
    const onRequest = vi.fn(() => spend());
    const send = await serve(method, encoding, createAdmission({ queue }), onRequest);
    for (let count = 0; count < 3; count += 1) await send(Buffer.alloc(0));
    expect(onRequest).toHaveBeenCalledTimes(1);
    await nextTurn();
    expect(onRequest).toHaveBeenCalledTimes(2);
  });

  test("a stream that its handler pauses at once keeps its first request", async () => {
    const admission = createAdmission({ queue: createManualQueue().queue });
    const onRequest = vi.fn();
    const onOpen = vi.fn((call: BidiStreamCall) => call.pause());
    const send = await serve(Lease.method.leaseKeepAlive, encoding, admission, onRequest, onOpen);
    await send(Buffer.alloc(0));
    const [call] = onOpen.mock.lastCall!;
    call.onRequest(onRequest);
    call.resume();
    await expect.poll(() => onRequest).toHaveBeenCalledOnce();
  });
});

test("a JSON request whose decoding uses up the turn is handled in the next turn", async () => {
  const { queue, spend, nextTurn } = createManualQueue();
  const decoder = new RequestDecoder(() => {
    spend();
    return DEFAULT_REQUEST_LIMITS;
  });
  const admission = createAdmission({ queue, decoder });
  const onRequest = vi.fn();
  const send = await serve(KV.method.txn, "json", admission, onRequest);
  await send(Buffer.alloc(0));
  expect(onRequest).not.toHaveBeenCalled();
  await nextTurn();
  expect(onRequest).toHaveBeenCalledOnce();
});

test.each(["identity", "gzip"])(
  "a waiting Lock call with the encoding %s holds the request budget for a limited time",
  async (encoding) => {
    const { queue } = createManualQueue();
    const admission = createAdmission({ queue, budget: new RequestBudget(3000) });
    const onRequest = vi.fn();
    const send = await serve(Lock.method.lock, encoding, admission, onRequest);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    // The lock's name has 2,048 bytes.
    const request = Buffer.concat([Buffer.of(10, 128, 16), Buffer.alloc(2048)]);
    for (let count = 0; count < 2; count += 1) await send(request);
    expect(onRequest).toHaveBeenCalledTimes(1);
    await vi.advanceTimersByTimeAsync(BLOCKING_RESERVATION_MS);
    await expect.poll(() => onRequest).toHaveBeenCalledTimes(2);
  },
);
