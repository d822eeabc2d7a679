/** The script that checks that a lock passes to its waiter whenever a majority is reachable. */
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { REQUIRE_LEADER, acquireLock, sleep, spawn } from "@raftarium/client-core";
import type { AcquiredLock, Coroutine, Outcome } from "@raftarium/client-core";
import { createController } from "@raftarium/sim-environment/base/controller";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { leaderOf } from "@raftarium/sim-environment/environment/fleet";
import { Abandoned, under, type ApiClient, type ScriptedStream } from "./api-client.ts";
import { waitForQueue } from "./lease-scripts.ts";

const NAME = "w";
const name = encodeAscii(NAME);
const TTL_MS = 3000;

/** A lock with a holder, and the follower at which the next client waits. */
interface Scene {
  readonly nodeId: number;
  readonly release: () => Coroutine<unknown>;
}

/** Injects faults of its own, so it needs a run without others. */
export function* waiterScript(api: ApiClient): Coroutine {
  const { fleet, rng, log } = api.run;
  if (fleet.all.length < 3) return;
  const { key } = yield* api.call(Lock.method.lock, { name });
  const { nodeId } = rng.pick(fleet.all.filter((process) => !process.isLeader()));
  const [fault, scenario] = rng.pick(
    Object.entries({ partition, outage, pause, renewals, election }),
  );
  yield* scenario(api, { nodeId, release: () => api.call(Lock.method.unlock, { key }) });
  log?.(`script has its lock after the ${fault}`);
}

/** Queues a client of the library. Returns a function that waits until that client has the lock. */
function* enqueue(api: ApiClient, nodeId: number): Coroutine<() => Coroutine<AcquiredLock>> {
  const { connection } = api;
  const options = { connectMs: 2000 };
  const isBalanced = nodeId % 2 === 0;
  const call = isBalanced
    ? connection.createBalancedCaller(options, nodeId)
    : connection.createCaller(options, nodeId);
  const ports = { timers: connection.timers, call, createController, closed: api.stopping.signal };
  const results: Outcome<AcquiredLock>[] = [];
  const settings = { ttlSeconds: TTL_MS / 1000, timeoutMs: 60_000 };
  spawn(acquireLock(ports, name, null, settings), (result) => results.push(result));
  yield* waitForQueue(api, NAME, 2);
  if (api.isStopped) throw new Abandoned("the faults have ended");
  return function* () {
    yield* api.until("a waiter to get a free lock", () => results.length > 0);
    const result = results[0]!;
    if (result.outcome !== "ok") throw new Abandoned(`a waiter gave up: ${result.message}`);
    return result.value;
  };
}

/** Queues a single Lock call that requires a leader, as another client library would. */
function* enqueueCall(
  api: ApiClient,
  nodeId: number,
  position: number,
): Coroutine<{ call: ScriptedStream<unknown>; lease: bigint }> {
  const { ID: lease } = yield* api.call(Lease.method.leaseGrant, { TTL: 1000n });
  const options = { nodeId, headers: REQUIRE_LEADER };
  const call = yield* api.open(Lock.method.lock, { name, lease }, options);
  yield* waitForQueue(api, NAME, position);
  // The call waits only once its node has the leader's response, which can arrive after the commit.
  const { services } = api.run.fleet.find(nodeId)!.running!.server();
  yield* api.until("a call to begin its wait", () => services.openCount() === 0);
  return { call, lease };
}

/** Lets a fault last for `ms`, but not into the run's final checks. */
function* keepFault(api: ApiClient, ms: number): Coroutine {
  if (!api.isStopped) yield* sleep(api.connection.timers, ms, api.stopping.signal);
}

/** The waiter leaves a node that is cut off. A call that requires a leader ends, and keeps its entry. */
function* partition(api: ApiClient, { nodeId, release }: Scene): Coroutine {
  const acquired = yield* enqueue(api, nodeId);
  const { call, lease } = yield* enqueueCall(api, nodeId, 3);
  const timeoutMs = api.run.fleet.find(nodeId)!.running!.server().host.requestTimeoutMs();
  yield* api.withIsolatedNode(function* () {
    yield* release();
    yield* keepFault(api, timeoutMs);
    yield* api.until("a wait that requires a leader to end", () => call.error !== undefined);
    if (api.isStopped) throw new Abandoned("the partition may have healed");
    api.expect("the error of a waiter", call.error?.details, "etcdserver: no leader");
    const { kvs } = yield* api.call(KV.method.range, under(NAME));
    api.expect(
      "whether its entry stays",
      kvs.some((kv) => kv.lease === lease),
      true,
    );
    yield* api.call(Lease.method.leaseRevoke, { ID: lease });
    yield* (yield* acquired()).lease.revoke();
  }, nodeId);
}

/** The waiter replaces a lease that it could not renew. */
function* outage(api: ApiClient, { nodeId, release }: Scene): Coroutine {
  const acquired = yield* enqueue(api, nodeId);
  for (const process of api.run.fleet.all) process.kill();
  yield* keepFault(api, 2 * TTL_MS);
  for (const process of api.run.fleet.all) process.start();
  yield* release();
  yield* (yield* acquired()).lease.revoke();
}

/** The waiter leaves a paused node, and gives up the key that this node could still delete. */
function* pause(api: ApiClient, { nodeId, release }: Scene): Coroutine {
  const acquired = yield* enqueue(api, nodeId);
  const { revision } = (yield* api.call(KV.method.range, under(NAME))).header!;
  if (api.isStopped) throw new Abandoned("the faults have ended");
  const process = api.run.fleet.find(nodeId)!;
  process.pause();
  try {
    yield* release();
    const { fence, lease } = yield* acquired();
    yield* lease.revoke();
    if (fence <= revision) throw new Abandoned("a waiter kept the key of a canceled request");
  } finally {
    process.resume();
  }
}

/** The new holder keeps its lock while its node is paused. */
function* renewals(api: ApiClient, { nodeId, release }: Scene): Coroutine {
  const acquired = yield* enqueue(api, nodeId);
  yield* release();
  const { lease } = yield* acquired();
  const process = api.run.fleet.find(nodeId)!;
  process.pause();
  yield* keepFault(api, TTL_MS + 500);
  process.resume();
  if (lease.lost.aborted) throw new Abandoned("a paused follower cost a lock");
  yield* lease.revoke();
}

/** A call that requires a leader keeps waiting through an election, without a retry. */
function* election(api: ApiClient, { nodeId, release }: Scene): Coroutine {
  const { call: waiter } = yield* enqueueCall(api, nodeId, 2);
  const leader = leaderOf(api.run.fleet);
  if (leader === null || api.isStopped) throw new Abandoned("no leader could be stopped");
  leader.kill();
  yield* keepFault(api, 1500);
  leader.start();
  yield* release();
  yield* api.responsesOf(waiter);
}
