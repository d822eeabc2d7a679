/** Tests the fast path for bidirectional calls with a raw HTTP/2 client. */
import { randomFillSync } from "node:crypto";
import { once } from "node:events";
import { connect, constants, type IncomingHttpHeaders } from "node:http2";
import { Server, status as Status } from "@grpc/grpc-js";
import { expect, onTestFinished, test, vi } from "vitest";
import { Watch, type WatchRequest } from "@raftarium/protocol/etcd";
import { Chunks, RequestBudget, FastPath, createAdmission, type BidiStreamCall } from "../index.ts";
import { bindGrpcServer } from "../testing/servers.ts";

const MESSAGE_BYTES_MAX = 10_000;

/** Opens a Watch call, and returns both of its ends. The server records the ids to cancel. */
async function openCall(headers: IncomingHttpHeaders = {}) {
  const server = new Server({ "grpc.enable_channelz": 0 });
  const calls: BidiStreamCall<WatchRequest, unknown>[] = [];
  const ids: number[] = [];
  const watch = (call: BidiStreamCall<WatchRequest>): void => {
    calls.push(call);
    call.onRequest(({ requestUnion }) => {
      if (requestUnion.case === "cancelRequest") ids.push(Number(requestUnion.value.watchId));
      if (ids.at(-1) === PAUSING_ID) call.pause();
    });
    call.onRequestsEnd(() => call.end());
  };
  const budget = new RequestBudget(MESSAGE_BYTES_MAX);
  const admission = createAdmission({ budget, messageBytesMax: MESSAGE_BYTES_MAX });
  new FastPath(server, admission).add(Watch, { watch });
  onTestFinished(() => server.forceShutdown());
  const session = connect(`http://${await bindGrpcServer(server)}`);
  onTestFinished(() => session.destroy());
  const stream = session.request({
    ":method": "POST",
    ":path": "/etcdserverpb.Watch/Watch",
    "content-type": "application/grpc",
    ...headers,
  });
  stream.on("error", () => undefined);
  const status = new Promise<number>((resolve) => {
    const take = (fields: IncomingHttpHeaders): void => {
      if ("grpc-status" in fields) resolve(Number(fields["grpc-status"]));
    };
    stream.on("response", take).on("trailers", take);
  });
  await expect.poll(() => calls.length).toBe(1);
  return { stream, status, call: calls[0]!, ids, budget };
}

const PAUSING_ID = 9;
const cancelRequest = (id: number): number[] => [0, 0, 0, 0, 4, 18, 2, 8, id];

test("requests arrive in order however they are split, and none arrives while the call is paused", async () => {
  const { stream, status, call, ids } = await openCall();
  for (const byte of cancelRequest(1)) {
    await new Promise((resolve) => stream.write(Uint8Array.of(byte), resolve));
  }
  stream.resume().end(Uint8Array.from([2, PAUSING_ID, 3].flatMap(cancelRequest)));
  await expect.poll(() => ids).toEqual([1, 2, PAUSING_ID]);
  call.resume();
  expect(await status).toBe(Status.OK);
  expect(ids).toEqual([1, 2, PAUSING_ID, 3]);
});

test.each([
  ["too large", [0, 0, 1, 0, 0], Status.RESOURCE_EXHAUSTED],
  ["compressed without an encoding", [1, 0, 0, 0, 0], Status.INTERNAL],
  ["malformed", [0, 0, 0, 0, 2, 18, 9], Status.INVALID_ARGUMENT],
])("a request that is %s ends the call", async (_, bytes, code) => {
  const { stream, status, ids } = await openCall();
  stream.write(Uint8Array.from([...bytes, ...cancelRequest(1)]));
  expect([await status, ids]).toEqual([code, []]);
});

test.each([2, 8])("a stream that ends after %i bytes of a request fails", async (length) => {
  const { stream, status, ids } = await openCall();
  stream.resume().end(Uint8Array.from([...cancelRequest(1), ...cancelRequest(2).slice(0, length)]));
  expect([await status, ids]).toEqual([Status.INTERNAL, [1]]);
});

test("an incomplete large request holds the node's request budget until the rest arrives", async () => {
  const { stream, ids, budget } = await openCall();
  const reserve = vi.spyOn(budget, "reserve");
  // The request has an unknown field of 2,048 bytes.
  stream.write(Uint8Array.of(0, 0, 0, 8, 7, 18, 2, 8, 1, 122, 128, 16));
  await expect.poll(() => reserve.mock.results[0]?.value).toMatchObject({ state: "admitted" });
  stream.write(new Uint8Array(2048));
  await expect.poll(() => ids).toEqual([1]);
  expect(reserve.mock.results[0]?.value).toMatchObject({ state: "released" });
});

test("a call ends at its deadline", async () => {
  // The clock is paused, so that the deadline cannot pass before the handler starts.
  const now = vi.spyOn(Date, "now");
  onTestFinished(() => now.mockRestore());
  now.mockReturnValue(0);
  const { status } = await openCall({ "grpc-timeout": "20m" });
  expect(await status).toBe(Status.DEADLINE_EXCEEDED);
});

test("a response of small and large chunks arrives as one message", async () => {
  const { stream, call } = await openCall();
  const chunks = [3, 20_000, 30_000, 5].map((length) => randomFillSync(new Uint8Array(length)));
  call.write(new Chunks(chunks));
  call.end();
  const received = Buffer.concat(await stream.toArray());
  expect(received.readUInt32BE(1)).toBe(50_008);
  expect(received.subarray(5).equals(Buffer.concat(chunks))).toBe(true);
});

test("abort() closes a call whose client does not read, with a status code that clients retry", async () => {
  const { stream, call } = await openCall();
  call.write(new Uint8Array(1 << 20));
  await once(stream, "response");
  const closed = new Promise<void>((resolve) => call.onClose(resolve));
  call.abort?.();
  await closed;
  await expect.poll(() => stream.rstCode).toBe(constants.NGHTTP2_INTERNAL_ERROR);
});
