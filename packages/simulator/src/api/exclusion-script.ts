/**
 * Excludes a client by an auth change, and lets it call nodes that are behind: a healed follower, a
 * new leader, restarted nodes or a joining one.
 */
import { NO_LINK_FAULT, type LinkView } from "@raftarium/faults";
import { Auth, Cluster, KV } from "@raftarium/protocol/etcd";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";
import { waitFor, type Coroutine } from "@raftarium/client-core";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { onceAt, type Reply } from "@raftarium/sim-environment/clients/virtual-client";
import { addressOf, leaderOf } from "@raftarium/sim-environment/environment/fleet";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { Abandoned, type ApiClient, type StepOptions } from "./api-client.ts";
import { ExcludedClient, FORBIDDEN_URL, PROTECTED } from "./excluded-client.ts";

const { method: auth } = Auth;
const [name, password] = ["admin", "old"];

/** Makes the change, and starts the client as soon as it is acknowledged. */
type Exclude = (options?: StepOptions) => Coroutine<ExcludedClient>;

export function* exclusionScript(api: ApiClient): Coroutine {
  const { rng, fleet, log } = api.run;
  const change = rng.pick(["enable", "revoke", "delete", "password", "key"] as const);
  const scenarios = { restart, join, heal, elect };
  // A new leader is behind only for a moment, so it gets more seeds.
  const withMajority = fleet.all.length < 3 ? [] : (["heal", "elect", "elect"] as const);
  const situation = rng.pick(["restart", "join", ...withMajority] as const);
  log?.(`script excludes a client: ${situation}, ${change}`);
  yield* write(api);
  for (const user of ["root", name]) {
    yield* api.call(auth.userAdd, { name: user, password });
    yield* api.call(auth.userGrantRole, { user, role: "root" });
  }
  if (change !== "enable") yield* api.call(auth.authEnable, {});
  const login = change === "enable" ? null : yield* api.call(auth.authenticate, { name, password });
  yield* write(api);
  let client: ExcludedClient | undefined;
  function* exclude(options?: StepOptions): Coroutine<ExcludedClient> {
    if (change === "key") yield* api.call(auth.authDisable, {}, options);
    const { header } = yield* {
      enable: api.call(auth.authEnable, {}, options),
      key: api.call(auth.authEnable, {}, options),
      revoke: api.call(auth.userRevokeRole, { name, role: "root" }, options),
      delete: api.call(auth.userDelete, { name }, options),
      password: api.call(auth.userChangePassword, { name, password: "new" }, options),
    }[change];
    client = new ExcludedClient(api, {
      headers: login === null ? {} : { [TOKEN_HEADER]: login.token },
      header: header!,
      isStillUser: change === "revoke",
      revokesLogin: change === "password" || change === "key",
    });
    return client;
  }
  try {
    yield* scenarios[situation](api, exclude);
    yield* write(api);
    // A call whose outcome is unknown may have taken effect too.
    const { members } = yield* api.call(Cluster.method.memberList, { linearizable: true });
    const isAdded = members.some(({ peerURLs }) => peerURLs.includes(FORBIDDEN_URL));
    const { count } = yield* api.call(KV.method.range, { key: PROTECTED.key });
    api.expect("the member and the key of an excluded client", [isAdded, count], [false, 0]);
  } finally {
    client?.stop();
  }
}

/** Writes a few keys, so that a node can be between two of them. */
function* write(api: ApiClient): Coroutine {
  for (let count = api.run.rng.integer(1, 3); count > 0; count -= 1)
    yield* api.call(KV.method.put, { key: encodeAscii(`x${count}`) });
}

/** A follower misses the change and later writes, and is called while it catches up. */
function* heal(api: ApiClient, exclude: Exclude): Coroutine {
  const missed = yield* api.withIsolatedNode(function* (nodeId) {
    const client = yield* exclude();
    yield* write(api);
    return { client, process: api.run.fleet.find(nodeId)! };
  });
  missed?.client.callAll(missed.process);
  yield* api.sleep(300);
}

/** The leader fails after its acknowledgment, before its followers know that the change is committed. */
function* elect(api: ApiClient, exclude: Exclude): Coroutine {
  const { fleet, network } = api.run;
  yield* api.until("a leader", () => leaderOf(fleet) !== null);
  const leader = leaderOf(fleet)!;
  const others = fleet.all.filter((process) => process !== leader);
  const slow = listLinks(fleet.all, others, { delayMs: 15 });
  const cut = listLinks([leader], others, { cut: true });
  network.addFaults(slow);
  try {
    const client = yield* exclude({ nodeId: leader.nodeId });
    assertRunning(api);
    network.addFaults(cut);
    leader.kill();
    for (const process of others) client.callAll(process);
    yield* pollUntil(api, () => leaderOf(fleet) !== null);
    client.callAll(leaderOf(fleet)!);
    yield* api.sleep(200);
  } finally {
    network.endFaults([...slow, ...cut]);
    leader.start();
  }
}

/** All nodes stop after the change, and one of them returns before the others. */
function* restart(api: ApiClient, exclude: Exclude): Coroutine {
  const { fleet, rng, checker } = api.run;
  const client = yield* exclude();
  if (rng.happens(0.5)) yield* write(api);
  const { token } = yield* api.call(auth.authenticate, { name: "root", password });
  const { commitIndex } = checker;
  const first = rng.pick(fleet.all);
  yield* pollUntil(api, () => {
    const node = first.running?.node;
    return node?.waitsFor().writes === false && node.basicStatus().appliedIndex >= commitIndex;
  });
  client.informedIds.add(first.nodeId);
  for (const process of fleet.all) process.kill();
  try {
    yield* startAndCall(api, first, client);
    const plan = { ...onceAt(first.nodeId, "read"), headers: { [TOKEN_HEADER]: token } };
    const { outcome } = yield* waitFor<Reply<unknown>>((resolve) =>
      api.connection.call(KV.method.range, { ...PROTECTED, serializable: true }, plan, resolve),
    );
    if (outcome !== "ok") throw new Abandoned("a node without a quorum refused root's local read");
  } finally {
    for (const process of fleet.all) process.start();
  }
}

/** A learner is added after the change, and receives the log over a slow link. */
function* join(api: ApiClient, exclude: Exclude): Coroutine {
  const { fleet, network } = api.run;
  const client = yield* exclude();
  yield* write(api);
  const nodeId = fleet.nextId!;
  const peerURLs = [`http://${addressOf(nodeId)}`];
  yield* api.call(Cluster.method.memberAdd, { peerURLs, isLearner: true });
  assertRunning(api);
  const process = fleet.join(nodeId);
  client.informedIds.add(nodeId);
  const slow = listLinks(fleet.all, [process], { delayMs: 15 });
  network.addFaults(slow);
  try {
    yield* startAndCall(api, process, client);
  } finally {
    network.endFaults(slow);
  }
}

/** Starts a node, and calls it from the moment when it accepts calls. */
function* startAndCall(api: ApiClient, process: VirtualProcess, client: ExcludedClient): Coroutine {
  process.start();
  yield* pollUntil(api, () => process.running !== null);
  for (let count = 0; count < 10 && !api.isStopped; count += 1) {
    client.callAll(process);
    yield* api.sleep(30);
  }
}

/** Polls more often than `ApiClient.until`, because the node is behind for only a moment. */
function* pollUntil(api: ApiClient, isMet: () => boolean): Coroutine {
  for (assertRunning(api); !isMet(); assertRunning(api)) yield* api.sleep(1);
}

/** Keeps the script from injecting faults into the run's final checks. */
function assertRunning(api: ApiClient): void {
  if (api.isStopped) throw new Abandoned("the faults have ended");
}

function listLinks(
  sources: readonly VirtualProcess[],
  targets: readonly VirtualProcess[],
  fault: Partial<LinkView>,
): LinkView[] {
  return sources.flatMap(({ nodeId: source }) =>
    targets
      .filter(({ nodeId }) => nodeId !== source)
      .map(({ nodeId: target }) => ({ ...NO_LINK_FAULT, ...fault, source, target })),
  );
}
