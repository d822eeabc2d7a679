/** Tests the admission of request bodies, by itself and on a gRPC server. */
import { EventEmitter, once } from "node:events";
import { connect } from "node:http2";
import { create, toBinary } from "@bufbuild/protobuf";
import { Client, credentials, status } from "@grpc/grpc-js";
import { KV, PutRequestSchema } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { CHECK_INTERVAL_MS, RequestBudget, type BudgetReservation } from "./request-budget.ts";
import { callUnary } from "../service.ts";
import { StatusError } from "../status-error.ts";
import { servePuts, type PutHandler } from "../testing/servers.ts";

/** Creates a budget of 100 bytes. A request's connection is the first letter of its name. */
function createBudget() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const budget = new RequestBudget(100);
  const events: string[] = [];
  const reservations = new Map<string, BudgetReservation>();
  return {
    /** Returns the requests that were admitted or rejected since the last call. */
    events: () => events.splice(0),
    send: (name: string, bytes: number, receivedBytes = bytes) => {
      const request = {
        receivedBytes,
        resume: () => void events.push(name),
        reject: () => void events.push(`${name} rejected`),
        abort: () => void events.push(`${name} aborted`),
      };
      const reservation = budget.reserve(name.charAt(0), bytes, request);
      if (reservation instanceof StatusError) return request.reject();
      reservations.set(name, reservation);
      if (reservation.state === "admitted") request.resume();
    },
    end: (name: string) => budget.release(reservations.get(name)!),
  };
}

test("a connection may use half of the request budget, and its further requests do not delay other connections", () => {
  const { send, end, events } = createBudget();
  for (const name of ["a1", "a2", "a3", "b1"]) send(name, 25);
  expect(events()).toEqual(["a1", "a2", "b1"]);
  end("a1");
  expect(events()).toEqual(["a3"]);
});

test("waiting connections take turns, and a canceled request leaves the queue", () => {
  const { send, end, events } = createBudget();
  send("x1", 100);
  for (const name of ["a1", "a2", "a3", "b1", "b2"]) send(name, 10);
  end("a2");
  expect(events()).toEqual(["x1"]);
  end("x1");
  end("x1");
  expect(events()).toEqual(["a1", "b1", "a3", "b2"]);
});

test("a request larger than the budget runs alone, and smaller ones do not overtake it", () => {
  const { send, end, events } = createBudget();
  send("a1", 10);
  send("b1", 500);
  send("c1", 10);
  expect(events()).toEqual(["a1"]);
  end("a1");
  expect(events()).toEqual(["b1"]);
  end("b1");
  expect(events()).toEqual(["c1"]);
});

test("a connection's requests are rejected once they fill half of the waiting limit", () => {
  const { send, events } = createBudget();
  for (let count = 0; count < 10; count++) send(`a${count}`, 100);
  send("b1", 100);
  expect(events()).toEqual(["a0", "a9 rejected"]);
});

test("a stalled upload and a long-running request stop delaying other connections", () => {
  const { send, events } = createBudget();
  send("a1", 50, 5);
  send("b1", 50);
  for (const name of ["a2", "c1", "d1"]) send(name, 50);
  vi.advanceTimersByTime(CHECK_INTERVAL_MS);
  expect(events()).toEqual(["a1", "b1"]);
  vi.advanceTimersByTime(CHECK_INTERVAL_MS);
  expect(events()).toEqual(["c1"]);
  vi.advanceTimersByTime(4 * CHECK_INTERVAL_MS);
  expect(events()).toEqual(["d1"]);
});

test("stalled uploads are rejected once they hold eight times the budget", () => {
  const { send, events } = createBudget();
  send("a1", 800, 5);
  send("b1", 100, 5);
  send("c1", 100);
  vi.advanceTimersByTime(4 * CHECK_INTERVAL_MS);
  expect(events()).toEqual(["a1", "b1", "b1 rejected", "c1"]);
});

test("complete requests that never end are aborted once they hold eight times the budget", () => {
  const { send, events } = createBudget();
  send("a1", 800);
  send("b1", 100);
  send("c1", 100);
  vi.advanceTimersByTime(11 * CHECK_INTERVAL_MS);
  expect(events()).toEqual(["a1", "b1"]);
  vi.advanceTimersByTime(CHECK_INTERVAL_MS);
  expect(events()).toEqual(["b1 aborted", "c1"]);
});

/**
 * Starts a server whose budget is full of overdue requests. The returned `check` advances the time
 * by a number of check intervals.
 */
async function serveOverloaded(put: PutHandler) {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { address, budget } = await servePuts(put, {}, { messageBytesMax: 10_000 });
  const reserve = (peer: string, bytes: number) =>
    budget.reserve(peer, bytes, { receivedBytes: 0, resume() {}, reject() {}, abort() {} });
  const check = (count: number) => void vi.advanceTimersByTime(count * CHECK_INTERVAL_MS);
  reserve("stalled", 8000);
  const waiting = reserve("other", 1000) as BudgetReservation;
  check(2);
  budget.release(waiting);
  return { address, check, reserve };
}

test("a compressed write that is being served is never reported as failed", async () => {
  const served = new EventEmitter();
  const { address, check, reserve } = await serveOverloaded(() => void served.emit("put"));
  const gzip = { "grpc.default_compression_algorithm": 2 };
  const client = new Client(address, credentials.createInsecure(), gzip);
  onTestFinished(() => client.close());
  const put = callUnary(client, KV.method.put, { value: new Uint8Array(5000) });
  await once(served, "put");
  reserve("other", 1000);
  check(6);
  await expect(put).rejects.toMatchObject({ code: status.CANCELLED });
});

test("a client that does not read its responses cannot hold the budget", async () => {
  const { address, check, reserve } = await serveOverloaded((_call, done) => done(null, {}));
  const session = connect(`http://${address}`, { settings: { initialWindowSize: 0 } });
  onTestFinished(() => session.destroy());
  await once(session, "localSettings");
  const headers = { ":method": "POST", ":path": "/etcdserverpb.KV/Put" };
  const stream = session.request({ ...headers, "content-type": "application/grpc" });
  const message = toBinary(
    PutRequestSchema,
    create(PutRequestSchema, { value: Buffer.alloc(5000) }),
  );
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  await once(stream.end(Buffer.concat([prefix, message])), "response");
  const other = reserve("other", 1000);
  check(5);
  expect(other).toMatchObject({ state: "waiting" });
  check(1);
  expect(other).toMatchObject({ state: "admitted" });
  await once(stream.resume(), "close");
});

test.each([2000, 300_000])(
  "a server reads puts of %i bytes only as earlier ones complete, and serves small puts meanwhile",
  async (size) => {
    const open: (() => void)[] = [];
    let openMax = 0;
    const { address } = await servePuts(
      (call, done) => {
        if (call.request.value.length !== size) return done(null, {});
        openMax = Math.max(
          openMax,
          open.push(() => done(null, {})),
        );
      },
      {},
      { messageBytesMax: 2 * size, budgetBytes: 5 * size },
    );
    const client = new Client(address, credentials.createInsecure());
    onTestFinished(() => client.close());
    const put = (bytes: number) =>
      callUnary(client, KV.method.put, { key: Uint8Array.of(1), value: new Uint8Array(bytes) });
    const puts = Array.from({ length: 8 }, () => put(size));
    for (let left = 8; left > 0; left--) {
      await expect.poll(() => open.length).toBeGreaterThanOrEqual(Math.min(left, 2));
      await put(1);
      open.shift()!();
    }
    await Promise.all(puts);
    expect(openMax).toBe(2);
  },
);
