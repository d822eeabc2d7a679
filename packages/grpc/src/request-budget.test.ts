/** Tests the admission of request bodies, by itself and on a gRPC server. */
import { Client, credentials } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { CHECK_INTERVAL_MS, RequestBudget, type Reservation } from "./request-budget.ts";
import { callUnary } from "./service.ts";
import { StatusError } from "./status-error.ts";
import { servePuts } from "./testing/servers.ts";

/** Creates a budget of 100 bytes. A request's connection is the first letter of its name. */
function createBudget() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const budget = new RequestBudget(100);
  const events: string[] = [];
  const reservations = new Map<string, Reservation>();
  return {
    /** Returns the requests that were admitted or rejected since the last call. */
    events: () => events.splice(0),
    send: (name: string, bytes: number, receivedBytes = bytes) => {
      const request = {
        receivedBytes,
        resume: () => void events.push(name),
        reject: () => void events.push(`${name} rejected`),
      };
      const reservation = budget.reserve(name.charAt(0), bytes, request);
      if (reservation instanceof StatusError) return request.reject();
      reservations.set(name, reservation);
      if (reservation.state === "admitted") request.resume();
    },
    end: (name: string) => budget.release(reservations.get(name)!),
  };
}

test("a connection may use half of the budget, and does not delay other connections beyond that", () => {
  const { send, end, events } = createBudget();
  for (const name of ["a1", "a2", "a3", "b1"]) send(name, 25);
  expect(events()).toEqual(["a1", "a2", "b1"]);
  end("a1");
  expect(events()).toEqual(["a3"]);
});

test("waiting connections take turns, and a cancelled request leaves the queue", () => {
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
