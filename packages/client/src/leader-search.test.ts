/** Tests where a write goes when a node has no leader. */
import { once } from "node:events";
import {
  Code,
  ConnectError,
  createRouterTransport,
  type HandlerContext,
} from "@connectrpc/connect";
import { Auth, Cluster, KV, Maintenance } from "@raftarium/protocol/etcd";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { expect, test } from "vitest";
import type { ClientOptions } from "./calls.ts";
import { createRaftClient } from "./client.ts";
import { deferred } from "./http2-channel.ts";

const key = "k";

/** A fake node. Like etcd, it refuses a request with `hasleader` without stating an outcome. */
function createNode(name: string, state: "served" | "leaderless" | "paused" | "down" | "lossy") {
  const elected = deferred<void>();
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
  const transport = createRouterTransport(({ service }) => {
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

test.each([{}, { user: { name: "ann", password: "secret" } }])(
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
