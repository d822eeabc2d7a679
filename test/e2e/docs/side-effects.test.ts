/** Runs the embedding guide's job and its recipe for idempotency keys as they are written. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, test, vi } from "vitest";
import {
  RaftError,
  defineStateMachine,
  startCluster,
} from "../../../apps/raftarium/libraries/server.ts";
import { testMachine } from "../../../apps/raftarium/libraries/simulator.ts";
import { runExample } from "./examples.ts";

type Definition = ReturnType<typeof defineStateMachine>;
type Submit = (key: unknown, request: object) => Promise<unknown>;

const timing = { requestTimeoutMs: 120_000 };
const POLL = { timeout: 60_000, interval: 10 };

test("the shop's handler follows no redirect, obeys Retry-After, and gives up only on a refusal", async () => {
  const inAnHour = new Date(Date.now() + 3_600_000).toUTCString();
  const responses: Record<string, [number, object?][]> = {
    ann: [[500]],
    bob: [[429, { "retry-after": "600" }]],
    cy: [[410]],
    di: [],
    ed: [[301, { location: "/moved" }]],
    flo: [[422]],
    gus: [[503, { "retry-after": inAnHour }]],
  };
  const requests: { to: string; key: unknown }[] = [];
  await using mailer = createServer((request, response) => {
    if (request.method === "GET") return void response.end("a page");
    void json(request).then((body) => {
      const { to } = body as { to: string };
      requests.push({ to, key: request.headers["idempotency-key"] });
      const [status, headers] = responses[to]!.shift() ?? [200];
      response.writeHead(status, { ...headers }).end('{"type":"x"}');
    });
  });
  await once(mailer.listen(0, "127.0.0.1"), "listening");
  const stateMachine = await runExample<Definition>("job-machine", { defineStateMachine }, "shop");
  await using cluster = await startCluster({ nodes: 1, stateMachine, timing });
  const node = cluster.node(1);
  await Promise.all(
    Object.keys(responses).map((to) => node.propose({ type: "order", id: to, to })),
  );
  const MAILER_URL = `http://127.0.0.1:${(mailer.address() as AddressInfo).port}`;
  await runExample("job-handler", { node, MAILER_URL });
  await expect
    .poll(() => node.jobs(), POLL)
    .toMatchObject(
      ["bob", "gus"].map((to) => ({ key: `confirm/${to}`, attempts: 1, error: "RetryAfter" })),
    );
  const [limited, unavailable] = await node.jobs();
  expect(limited!.retryAtMs! - limited!.enqueuedMs).toBeGreaterThanOrEqual(600_000);
  expect(unavailable!.retryAtMs).toBeGreaterThanOrEqual(Date.parse(inAnHour) - 1000);
  expect(
    requests
      .map(({ to }) => to)
      .toSorted()
      .join(" "),
  ).toBe("ann ann bob cy di ed ed flo flo gus");
  expect(new Set(requests.map(({ key }) => key)).size).toBe(7);
  const orders = (await node.query()) as Map<string, { mail: string }>;
  expect(Array.from(orders.values(), ({ mail }) => mail)).toEqual([
    "sent",
    "pending",
    "undeliverable",
    "sent",
    "sent",
    "sent",
    "pending",
  ]);
});

test("the upgrade guide's migration converts the shop's jobs", async () => {
  const shop = await runExample<Definition>("job-machine", { defineStateMachine }, "shop");
  const migrate = await runExample<() => object>("job-migration", {}, "migrate");
  const machine = testMachine(shop);
  machine.propose({ type: "order", id: 1, to: "ann" });
  const next = machine.upgrade(
    defineStateMachine({ ...shop, version: 2, previous: shop, migrate }),
  );
  expect(next.jobs()).toMatchObject([{ key: "confirm/1", command: { recipients: ["ann"] } }]);
});

/** @param lose returns true for a proposal that is applied, but whose response is lost */
async function createStore(lose = (_command: { refusal?: object }) => false) {
  function handle(state: { stock: { count: number } }, { add }: { add: number }) {
    if (!Number.isInteger(add)) throw new TypeError("a bug without a code");
    state.stock.count += add;
    if (state.stock.count < 0) throw Object.assign(new Error("too few"), { code: "out-of-stock" });
    return state.stock;
  }
  const apply = await runExample<() => unknown>("idempotent-apply", { handle }, "apply");
  const initial = () => ({ stock: { count: 0 }, replies: new Map() });
  const machine = testMachine(defineStateMachine({ name: "store", initial, apply }));
  const propose = async (command: object) => {
    // Concurrent proposals interleave, as on a node.
    await Promise.resolve();
    const result = machine.propose(command);
    if (lose(command)) throw new RaftError("timeout", "unknown", "no response");
    return result;
  };
  const submit = await runExample<Submit>("idempotent-submit", { node: { propose } }, "submit");
  return { submit, machine, read: () => machine.query() };
}

const REFUSED = { error: "out-of-stock" };

test("a repeated key gets the first reply or refusal for a day, unless its request differs", async () => {
  const { submit, machine, read } = await createStore();
  expect(await submit("take", { add: -1 })).toEqual(REFUSED);
  expect(await submit("first", { add: 1 })).toEqual({ count: 1 });
  expect(await submit("second", { add: 1 })).toEqual({ count: 2 });
  expect(await submit("first", { add: 1 })).toEqual({ count: 1 });
  expect(await submit("take", { add: -1 })).toEqual(REFUSED);
  expect(await submit("first", { add: 2 })).toEqual({ error: "key-reused" });
  machine.advance(86_400_000);
  expect([read(), machine.timers()]).toEqual([{ stock: { count: 2 }, replies: new Map() }, []]);
});

test("a retry that overtakes the refusal decides the reply of both requests", async () => {
  const { submit, read } = await createStore();
  const requests = [
    submit("take", { add: -1 }),
    submit("add", { add: 1 }),
    submit("take", { add: -1 }),
  ];
  expect(await Promise.all(requests)).toEqual([{ count: 0 }, { count: 1 }, { count: 0 }]);
  expect(read()).toMatchObject({ stock: { count: 0 } });
});

test.each([
  [1, { count: 1 }],
  [-1, REFUSED],
])("a retry after a lost response gets the stored reply to adding %i", async (add, reply) => {
  const { submit } = await createStore(vi.fn().mockReturnValueOnce(true));
  await expect(submit("key", { add })).rejects.toMatchObject({ outcome: "unknown" });
  await submit("other", { add: 5 });
  expect(await submit("key", { add })).toEqual(reply);
});

test("a bug and an invalid key store nothing", async () => {
  const { submit, machine, read } = await createStore();
  await expect(submit("key", {})).rejects.toThrow("a bug without a code");
  await expect(submit(undefined, { add: 1 })).rejects.toThrow("the key must be a string");
  await expect(submit("x".repeat(2000), { add: 1 })).rejects.toThrow("at most 1024 characters");
  expect([read(), machine.timers()]).toEqual([{ stock: { count: 0 }, replies: new Map() }, []]);
});
