/** Tries each kind of request at the leader and at a follower of a simulated cluster. */
import { DEFAULT_TIMING, NODES_MAX } from "@raftarium/faults";
import type { ClientRequest, ClusterAction, LongLivedClient } from "@raftarium/faults";
import { locksOf } from "@raftarium/observer";
import { ObservedCluster, PUT_REQUEST } from "@raftarium/sim-cluster/testing";
import { LEADER_ID, type Setting } from "./offered-settings.ts";

/** Runs the cluster until the condition holds. Returns false if that takes more than 10 s. */
function waitFor(sim: ObservedCluster, isMet: () => boolean): boolean {
  for (let tenth = 0; tenth < 100 && !isMet(); tenth += 1) sim.run(0.1);
  return isMet();
}

/** Puts, watches, gets and deletes a key at a node. Returns the kinds of request that failed. */
function tryKeyRequests(sim: ObservedCluster, nodeId: number): string[] {
  const key = `key-${nodeId}`;
  const ask = (operation: ClientRequest["operation"]) =>
    sim.ask({ ...PUT_REQUEST, operation, key, nodeId, requestId: `${operation}-${key}` });
  sim.act({ kind: "client", client: { name: key, does: "watch", key, nodeId } });
  if (ask("put")?.outcome !== "ok") return ["put"];
  const works = {
    get: ask("get")?.value === PUT_REQUEST.value,
    delete: ask("delete")?.count === 1,
    watch: waitFor(sim, () =>
      sim.observations.some((one) => one.nodeId === nodeId && one.body.kind === "watcher-notified"),
    ),
  };
  return Object.entries(works).flatMap(([kind, isOk]) => (isOk ? [] : [kind]));
}

/** Returns true if two contenders keep their leases beyond the TTL, and then get the lock in turn. */
function tryLock(sim: ObservedCluster, followerId: number): boolean {
  const act = (name: string, does: LongLivedClient["does"], nodeId: number) =>
    sim.act({ kind: "client", client: { name, does, key: "jobs", nodeId } });
  const countContenders = (): number =>
    locksOf(sim.view.leases?.leases ?? [])[0]?.positions.length ?? 0;
  // A node reads the queue when a contender joins, and again before it grants a waiter the lock.
  const countReads = (name: string): number =>
    [...sim.view.requests.values()].filter(
      ({ client, description, outcome }) =>
        client?.agent === name && description === "get jobs/*" && outcome === "ok",
    ).length;
  act("first", "lock", LEADER_ID);
  const isHeld = waitFor(sim, () => countReads("first") > 0);
  act("second", "lock", followerId);
  waitFor(sim, () => countReads("second") > 0);
  sim.run(2.5);
  const areAlive = countContenders() === 2;
  act("first", "leave", LEADER_ID);
  const gotTurn = isHeld && areAlive && waitFor(sim, () => countReads("second") > 1);
  act("second", "leave", followerId);
  return gotTurn;
}

/** Returns the kinds of request that fail, or `leader` if the cluster does not keep a leader that commits. */
export function findFailures(
  settings: readonly Setting[],
  nodeCount: number,
  extraDelayMs: number,
): string[] {
  const sim = new ObservedCluster(1, nodeCount, {}, { extraDelayMs });
  const transferTo = (nodeId: number): boolean => {
    sim.act({ kind: "transfer-leadership", nodeId });
    return waitFor(sim, () => sim.leaderId === nodeId);
  };
  waitFor(sim, () => sim.leaderId !== 0);
  if (!transferTo(LEADER_ID))
    throw new Error(`expected node ${LEADER_ID} to lead, but it does not`);
  sim.ask(PUT_REQUEST);
  for (const { control, action } of settings) {
    const result = sim.act(action(sim.view));
    if (result?.ok !== true) throw new Error(`cannot set ${control}: ${result?.message}`);
  }
  // Long timeouts bridge the one gap between heartbeats that a new delay causes.
  const { timing = DEFAULT_TIMING } = sim.view;
  sim.act({
    kind: "timing",
    timing: { ...timing, electionTimeoutMinMs: 3000, electionTimeoutMaxMs: 3000 },
  });
  sim.ask(PUT_REQUEST);
  sim.act({ kind: "timing", timing });
  const [leaderId, followerId] = [LEADER_ID, nodeCount];
  const { term } = sim.node(leaderId);
  const failures = [leaderId, followerId].flatMap((id) => tryKeyRequests(sim, id));
  const hasLostLeader = (): boolean =>
    sim.leaderId !== leaderId || sim.node(leaderId).term !== term;
  if (hasLostLeader() || failures.includes("put")) return ["leader"];
  if (!tryLock(sim, followerId)) failures.push("lock");
  const changes: ClusterAction[] = [
    { kind: "add-node" },
    { kind: "remove-node", nodeId: nodeCount === NODES_MAX ? 2 : nodeCount + 1 },
  ];
  if (nodeCount === NODES_MAX) changes.reverse();
  for (const change of changes) if (sim.act(change)?.ok !== true) failures.push(change.kind);
  if (hasLostLeader()) return ["leader"];
  if (!transferTo(followerId)) failures.push("transfer");
  return failures;
}
