/** Tests a waiter whose connection takes no probe, because it is full or has received a GOAWAY. */
import { createServer, type ServerHttp2Session } from "node:http2";
import { setImmediate } from "node:timers/promises";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { UnaryCall } from "./calls.ts";
import { connectNodes } from "./connect.ts";
import { lock } from "./lease.ts";

const OWN_ENTRY = { createRevision: 5n };
const HOLDER_ENTRY = { createRevision: 4n };

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await setImmediate();
}

/** Queues a waiter behind a holder. Its first Lock call gets a response only from `answer`. */
async function startWaiter(cause: "GOAWAY" | "full", endpointCount: number) {
  const node = { queue: [HOLDER_ENTRY, OWN_ENTRY], lockCount: 0, putCount: 0 };
  const answered = Promise.withResolvers<object>();
  const lease = { ID: 26n, TTL: 9n };
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(Lease, { leaseGrant: () => lease, leaseRevoke: () => ({}) });
      service(RenewalService, { renew: () => lease });
      service(Lock, {
        lock: () => {
          node.lockCount += 1;
          return node.lockCount === 1 ? answered.promise : new Promise(() => {});
        },
      });
      service(KV, {
        put: () => new Promise(() => void (node.putCount += 1)),
        range: ({ key, maxCreateRevision }) => ({
          kvs: node.queue.filter((entry) =>
            String(Buffer.from(key)) === "job/1a"
              ? entry === OWN_ENTRY
              : entry.createRevision <= maxCreateRevision,
          ),
        }),
      });
    },
  });
  const sessions: ServerHttp2Session[] = [];
  const settings = { maxConcurrentStreams: cause === "full" ? 2 : 100 };
  const server = createServer({ settings }, handler).on("session", (each) => sessions.push(each));
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const { client, close } = connectNodes([address, `http://${address}`].slice(0, endpointCount));
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => {
    close();
    server.close();
    vi.useRealTimers();
  });

  const counts = { inFlight: 0, lock: 0 };
  const call: UnaryCall = (method, ...rest) => {
    const isLock = method.name === Lock.method.lock.name;
    counts[isLock ? "lock" : "inFlight"] += 1;
    return client.call(method, ...rest).finally(() => (counts.inFlight -= isLock ? 0 : 1));
  };
  const locked = lock({ ...client, call }, "job", { timeoutMs: Infinity });
  await until(() => node.lockCount === 1);
  const written = client.put({ key: "k" }, { timeoutMs: Infinity });
  await until(() => node.putCount === 1);
  if (cause === "GOAWAY") sessions[0]!.close();
  while (sessions.length === 1) await client.range({ key: "k" }, { attemptsMax: 1 });

  /** Advances the clock only between calls, so that a slow host causes no timeout. */
  async function pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      await vi.advanceTimersByTimeAsync(1000);
      await until(() => counts.inFlight === 0);
    }
  }
  const answer = (): void => answered.resolve({ key: Buffer.from("job/1a") });
  return { node, counts, locked, written, pass, answer, close };
}

describe.each([
  ["GOAWAY", 1],
  ["GOAWAY", 2],
  ["full", 1],
] as const)("a connection that takes no probe (%s, %i endpoints)", (cause, endpointCount) => {
  test("the waiter keeps its place, also while the response to its turn is in transit", async () => {
    const { node, counts, locked, pass, answer } = await startWaiter(cause, endpointCount);
    await pass(30);
    node.queue.shift();
    await pass(3);
    expect(counts.lock).toBe(1);
    answer();
    expect(await locked).toMatchObject({ outcome: "ok" });
  });

  test.each([
    ["first", [OWN_ENTRY]],
    ["not in the queue", [HOLDER_ENTRY]],
  ])("the waiter queues again if it is %s and gets no response", async (_title, queue) => {
    const { node, counts, pass } = await startWaiter(cause, endpointCount);
    node.queue = queue;
    await pass(5);
    expect(counts.lock).toBe(2);
  });
});

test("after a GOAWAY, a call beside the waiter still ends if the connection is silent", async () => {
  const { written, pass } = await startWaiter("GOAWAY", 1);
  await pass(20);
  expect(await written).toMatchObject({ outcome: "unknown", message: "PING timed out" });
});

test("close() leaves no timer of a waiter that got its turn while it suspected its node", async () => {
  const { node, locked, written, pass, answer, close } = await startWaiter("GOAWAY", 1);
  node.queue.shift();
  await pass(3);
  answer();
  await locked;
  close();
  await written;
  // The fake node keeps its own timer for the put that it never answers.
  expect(vi.getTimerCount()).toBe(1);
});
