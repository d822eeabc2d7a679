/** Ends calls repeatedly in each way, after which a server must have returned all that they took. */
import { once } from "node:events";
import { connect, constants, type ClientHttp2Stream } from "node:http2";
import { gzipSync } from "node:zlib";
import { create, toBinary } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { PutRequestSchema } from "@raftarium/protocol/etcd";
import { expect, test, vi } from "vitest";
import type { BudgetReservation } from "../admission/request-budget.ts";
import { StatusError } from "../status-error.ts";
import { servePuts } from "../testing/servers.ts";

const EPISODES = 3;

function encodeMessage(message: Uint8Array, isCompressed = false): Buffer {
  const prefix = Buffer.of(Number(isCompressed), 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** The key tells the handler what to do. */
const encodePut = (key: string): Uint8Array =>
  toBinary(
    PutRequestSchema,
    create(PutRequestSchema, { key: Buffer.from(key), value: Buffer.alloc(3000) }),
  );
const OK = encodeMessage(encodePut("ok"));
const SILENT = encodeMessage(encodePut("silent"));

const cancel = (stream: ClientHttp2Stream): void => stream.close(constants.NGHTTP2_CANCEL);
const disconnect = (stream: ClientHttp2Stream): void => stream.session?.destroy();

interface Path {
  readonly body: Buffer;
  readonly isPartial?: boolean;
  readonly headers?: Record<string, string>;
  readonly interrupt?: (stream: ClientHttp2Stream) => void;
}

const headers = { "grpc-encoding": "gzip" };
const PATHS: Record<string, Path> = {
  "a response": { body: OK },
  "an error": { body: encodeMessage(encodePut("error")) },
  "a compressed request": {
    body: encodeMessage(gzipSync(encodePut("ok"), { level: 0 }), true),
    headers,
  },
  "invalid compression": { body: encodeMessage(Buffer.alloc(3000), true), headers },
  "an invalid message": { body: encodeMessage(Buffer.alloc(3000, 0xff)) },
  "a truncated message": { body: OK.subarray(0, 2000) },
  "two messages": { body: Buffer.concat([OK, OK]) },
  "an oversized message": { body: encodeMessage(Buffer.alloc(6000)) },
  "a cancellation": { body: SILENT, interrupt: cancel },
  "a cancellation during the upload": {
    body: OK.subarray(0, 2000),
    isPartial: true,
    interrupt: cancel,
  },
  "a disconnect": { body: SILENT, interrupt: disconnect },
  "a disconnect during the upload": {
    body: OK.subarray(0, 2000),
    isPartial: true,
    interrupt: disconnect,
  },
};

test.each(Object.entries(PATHS))(
  "admitted and waiting calls leave nothing reserved after %s",
  async (_, path) => {
    const { address, budget } = await servePuts(
      ({ request }, done) => {
        const key = Buffer.from(request.key).toString();
        if (key === "ok") setImmediate(done, null, {});
        if (key === "error") setImmediate(done, new StatusError(Status.NOT_FOUND, "scripted"));
      },
      {},
      { messageBytesMax: 5000, budgetBytes: 5000 },
    );
    const reserve = vi.spyOn(budget, "reserve");
    const count = vi.spyOn(budget.windows, "count");
    const hold = budget.windows.hold.bind(budget.windows);
    let heldCount = 0;
    budget.windows.hold = (...args) => {
      const end = hold(...args);
      heldCount += 1;
      return () => {
        heldCount -= 1;
        end();
      };
    };
    const measure = () => ({
      heldCount,
      requestCount: count.mock.calls.reduce((sum, [, change]) => sum + change, 0),
      reservations: reserve.mock.results
        .map(({ value }) => (value as BudgetReservation).state)
        .filter((state) => state !== "released"),
    });

    for (let episode = 1; episode <= EPISODES; episode++) {
      const session = connect(`http://${address}`);
      const streams = [1, 2, 3].map(() => {
        const request = { ":method": "POST", ":path": "/etcdserverpb.KV/Put", ...path.headers };
        const stream = session.request({ ...request, "content-type": "application/grpc" });
        stream.on("error", () => undefined).resume();
        if (path.isPartial === true) stream.write(path.body);
        else stream.end(path.body);
        return stream;
      });
      if (path.interrupt === undefined)
        await Promise.all(streams.map((stream) => once(stream, "end")));
      else {
        await expect.poll(() => measure().reservations).toEqual(["admitted", "waiting", "waiting"]);
        for (const stream of streams.toReversed()) path.interrupt(stream);
      }
      // The connection is still open, so its end cannot hide a leak.
      await expect
        .poll(measure, { timeout: 10_000 })
        .toEqual({ heldCount: 0, requestCount: 0, reservations: [] });
      session.destroy();
    }
    expect(count).toHaveBeenCalledTimes(2 * 3 * EPISODES);
  },
);
