/** Tests where a write goes when a node has no leader. */
import { once } from "node:events";
import {
  Code,
  ConnectError,
  createRouterTransport,
  type HandlerContext,
} from "@connectrpc/connect";
import { Election } from "@raftarium/protocol/election";
import { Auth, Cluster, KV, Maintenance } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { expect, test } from "vitest";
import type { ClientOptions } from "./calls.ts";
import { createClient, createRaftClient } from "./client.ts";

const key = "k";
const user = { name: "ann", password: "secret" };

/** A fake node. Like etcd, it refuses a request with `hasleader` without stating an outcome. */
function createNode(name: string, state: "served" | "leaderless" | "paused" | "down" | "lossy") {
  const elected = Promise.withResolvers<void>();
  const counts = { accepted: 0, waiting: 0 };
  function admit({ requestHeader }: HandlerContext): object {
    if (state === "down")
      throw new ConnectError("down", Code.Unavailable, { [OUTCOME_HEADER]: "failed" });
    if (state === "leaderless" && requestHeader.has("hasleader"))
      throw new ConnectError("etcdserver: no leader", Code.Unavailable);
    return {};
  }
  async function waitForLeader({ signal }: HandlerContext): Promise<object> {
    if (state === "served" || state === "lossy") return {};
    counts.waiting += 1;
    if (!signal.aborted) await Promise.race([elected.promise, once(signal, "abort")]);
    counts.waiting -= 1;
    signal.throwIfAborted();
    return {};
  }
  /** Stands for a wait that outlasts a long outage, which ends only a call with `hasleader`. */
  function waitInQueue(_request: object, { requestHeader }: HandlerContext): object {
    if (!requestHeader.has("hasleader")) return {};
    throw new ConnectError("etcdserver: no leader", Code.Unavailable, {
      [OUTCOME_HEADER]: "unknown",
    });
  }
  const transport = createRouterTransport(({ service }) => {
    service(Lock, { lock: waitInQueue });
    service(Election, { campaign: waitInQueue });
    service(Auth, { authenticate: (_request, context) => waitForLeader(context) });
    service(Maintenance, { status: (_request, context) => admit(context) });
    service(Cluster, {
      memberList({ linearizable }, context) {
        admit(context);
        return linearizable ? waitForLeader(context) : {};
      },
    });
    service(KV, {
      txn: (_request, context) => admit(context),
      put(_request, context) {
        admit(context);
        counts.accepted += 1;
        if (state === "lossy")
          throw new ConnectError("etcdserver: leader changed", Code.Unavailable);
        return waitForLeader(context);
      },
    });
  });
  function elect(): void {
    state = "served";
    elected.resolve();
  }
  return { name, transport, counts, elect };
}

function createCluster(
  states: readonly Parameters<typeof createNode>[1][],
  options: Partial<ClientOptions> = {},
) {
  const nodes = states.map((state, index) => createNode(String(index), state));
  const client = createRaftClient({ endpoints: nodes, timeoutMs: 100_000, ...options });
  const count = (name: "accepted" | "waiting") => nodes.map(({ counts }) => counts[name]);
  return { nodes, client, count };
}

test.each([{}, { user }])(
  "a write with the options %j leaves a node without a leader, and skips a paused one",
  async (options) => {
    const { client, count } = createCluster(["leaderless", "paused", "served"], options);
    expect(await client.put({ key })).toMatchObject({ outcome: "ok", endpoint: "2", attempts: 2 });
    expect(count("accepted")).toEqual([0, 0, 1]);
    await expect.poll(() => count("waiting")).toEqual([0, 0, 0]);
  },
);

test.each([
  [["leaderless", "leaderless"], { attemptsMax: 1 }],
  [["leaderless", "down"], { attemptsMax: 2 }],
  [["leaderless", "paused"], {}],
  [["down", "leaderless"], {}],
  [["leaderless", "served"], { endpoint: "0" }],
  [["leaderless"], {}],
] as const)(
  "a write to the nodes %j with %j waits through an election",
  async (states, settings) => {
    const { nodes, client } = createCluster(states, { retryMs: 200_000 });
    const node = nodes[[...states].indexOf("leaderless")]!;
    const written = client.put({ key }, settings);
    await expect.poll(() => node.counts.waiting).toBe(1);
    node.elect();
    expect(await written).toMatchObject({ outcome: "ok", endpoint: node.name });
  },
);

test("a write that has moved is not sent again after an unknown outcome", async () => {
  const { client, count } = createCluster(["leaderless", "lossy"]);
  expect(await client.put({ key })).toMatchObject({ outcome: "unknown" });
  expect(count("accepted")).toEqual([0, 1]);
});

test("a write that is aborted while no node has a leader fails definitely", async () => {
  const { client, count } = createCluster(["leaderless", "leaderless"]);
  const controller = new AbortController();
  const written = client.put({ key }, { signal: controller.signal });
  await expect.poll(() => count("waiting")).toEqual([1, 1]);
  controller.abort();
  expect(await written).toMatchObject({ outcome: "failed", code: "canceled" });
});

test.each([
  [true, "0"],
  [false, "1"],
])(
  "a transaction that reads with serializable: %s is served by node %s",
  async (serializable, endpoint) => {
    const { client } = createCluster(["leaderless", "served"]);
    const request = { case: "requestRange", value: { key, serializable } } as const;
    expect(await client.txn({ success: [{ request }] })).toMatchObject({ outcome: "ok", endpoint });
  },
);

test("a direct Lock or Campaign call keeps waiting through an outage", async () => {
  const { client } = createCluster(["served", "served"]);
  expect(await client.call(Lock.method.lock, {})).toMatchObject({ outcome: "ok" });
  expect(await client.call(Election.method.campaign, {})).toMatchObject({ outcome: "ok" });
});

test("a write with one attempt waits through an election beside a write whose login is refused", async () => {
  const { nodes, client } = createCluster(["leaderless", "leaderless"], { user });
  const written = [client.put({ key }), client.put({ key }, { attemptsMax: 1 })];
  await expect.poll(() => nodes[1]!.counts.waiting).toBe(1);
  nodes[0]!.elect();
  expect(await Promise.all(written)).toMatchObject([{ outcome: "ok" }, { outcome: "ok" }]);
});

test("a write survives the canceled login of another write's search", async () => {
  const { nodes, client, count } = createCluster(["leaderless", "leaderless"], { user });
  const moved = client.put({ key });
  await expect.poll(() => count("waiting")).toEqual([1, 1]);
  const staying = client.put({ key }, { endpoint: "0", attemptsMax: 1 });
  nodes[1]!.elect();
  await moved;
  nodes[0]!.elect();
  expect(await staying).toMatchObject({ outcome: "ok" });
});

test("a write does not repeat a shared login that the client's close() has canceled", async () => {
  const node = createNode("0", "leaderless");
  const lifetime = new AbortController();
  const { signal } = lifetime;
  const client = createClient({ endpoints: [node], user }, () => signal);
  const written = [client.put({ key }, { signal }), client.put({ key })];
  await expect.poll(() => node.counts.waiting).toBe(1);
  lifetime.abort();
  node.elect();
  expect(await Promise.all(written)).toMatchObject([{ code: "canceled" }, { code: "canceled" }]);
});
