/** The scenarios in which nodes or the links between them fail. */
import { SECOND_US, formatUsAsSeconds } from "@raftarium/drill";
import { nowUs } from "@raftarium/system/event-loop";
import { NotExercisedError, type ScenarioRun, type ScenarioScript } from "./run.ts";
import { visitWatchedNodes } from "./watched-nodes.ts";

/**
 * The duration of a quorum loss. Nodes end the streams that require a leader after about 5 s, and
 * detecting a busy loop takes another 4 s.
 */
const NO_QUORUM_US = 12 * SECOND_US;
/** The maximum time for which a node is isolated. A watch on it counts as stale sooner. */
const ISOLATION_US_MAX = 25 * SECOND_US;

/** How long to wait for a program that may be replacing its lease or reopening its watch. */
export const RESUME_US = 3 * SECOND_US;

export async function requireActivity(run: ScenarioRun): Promise<void> {
  const isActive = (): boolean => run.models.some((model) => model.needsCluster(nowUs()));
  if (await run.until("waiting for the program's next request", isActive, RESUME_US)) return;
  throw new NotExercisedError("the program has no watch, and makes no regular calls; try --load");
}

export async function requireWatch(run: ScenarioRun): Promise<void> {
  const isWatching = (): boolean => run.subscriptions().length > 0;
  const limitUs = run.models.some(({ watches }) => watches.hasSubscribed) ? RESUME_US : 0;
  if (await run.until("waiting for a watch", isWatching, limitUs)) return;
  throw new NotExercisedError("the program has no watch");
}

export function requireNodes(run: ScenarioRun, count: number): void {
  if (run.nodeIds().length >= count) return;
  throw new NotExercisedError(`the scenario needs at least ${count} nodes`);
}

/** Returns the nodes that the program depends on, starting with those that serve its watches. */
export function usedNodeIds(run: ScenarioRun): readonly number[] {
  const watching = run.subscriptions().map(({ nodeId }) => nodeId);
  const others = run.models.flatMap(({ traffic }) => [
    traffic.lastNodeId,
    ...traffic.connectedNodeIds(),
  ]);
  const all = new Set([...watching, ...others]);
  return [...all].filter((nodeId) => nodeId !== 0);
}

export const LEADER_CRASH_SCENARIO: ScenarioScript = {
  name: "leader-crash",
  title: "the leader crashes",
  description: "Kills the leader, and restarts it after the election.",
  async play(run) {
    requireNodes(run, 3);
    await requireActivity(run);
    const leaderId = run.leaderId();
    run.beginFault();
    await run.crash(leaderId);
    await run.awaitQuorum();
    await run.probe();
    await run.restart(leaderId);
    await run.recover();
  },
};

export const NODE_DOWN_SCENARIO: ScenarioScript = {
  name: "node-down",
  title: "its node stays down",
  description: "Keeps each node that the program uses down until the program has moved to another.",
  async play(run) {
    requireNodes(run, 3);
    await requireActivity(run);
    const isStranded = (): boolean => run.models.some(({ traffic }) => traffic.hasMissedFailover);
    const done = new Set<number>();
    const next = (): number | undefined => usedNodeIds(run).find((nodeId) => !done.has(nodeId));
    for (let nodeId = next(); nodeId !== undefined && !run.isDecided; nodeId = next()) {
      done.add(nodeId);
      run.beginFault();
      await run.crash(nodeId);
      await run.awaitQuorum();
      await run.probe();
      await run.settle(isStranded);
      const hasMissedFailover = isStranded();
      await run.restart(nodeId);
      if (hasMissedFailover) break;
      await run.awaitAllNodes();
    }
    await run.recover();
  },
};

export const ISOLATED_NODE_SCENARIO: ScenarioScript = {
  name: "isolated-node",
  title: "its node is isolated",
  description: "Cuts each node that serves a watch off from the others, and changes a watched key.",
  async play(run) {
    requireNodes(run, 3);
    await requireWatch(run);
    await visitWatchedNodes(run, usedNodeIds(run)[0]!, isolate);
  },
};

async function isolate(run: ScenarioRun, nodeId: number): Promise<void> {
  run.beginFault();
  await run.cluster.partition([[nodeId], run.nodeIds().filter((each) => each !== nodeId)]);
  await run.awaitQuorum();
  await run.change();
  await run.settle(() => run.has("stale-on-isolated-node"), ISOLATION_US_MAX);
  await run.cluster.heal();
  await run.recover();
}

/** Cuts all links between the nodes for a time, and waits for the program to recover. */
export async function loseQuorum(run: ScenarioRun, durationUs: number): Promise<void> {
  requireNodes(run, 2);
  await requireActivity(run);
  run.beginFault();
  await run.cluster.partition(run.nodeIds().map((nodeId) => [nodeId]));
  await run.hold("the cluster has no quorum", durationUs);
  await run.cluster.heal();
  await run.awaitQuorum();
  await run.probe();
  await run.recover();
}

export const NO_QUORUM_SCENARIO: ScenarioScript = {
  name: "no-quorum",
  title: `no quorum for ${formatUsAsSeconds(NO_QUORUM_US)}`,
  description: "Cuts all links between the nodes, so that calls are rejected or time out.",
  play: (run) => loseQuorum(run, NO_QUORUM_US),
};

/** Keeps all nodes down for a time, and waits for the program to recover. */
export async function stopCluster(run: ScenarioRun, durationUs: number): Promise<void> {
  await requireActivity(run);
  run.beginFault();
  await run.withoutNodes(() => run.hold("all nodes are down", durationUs));
  await run.probe();
  await run.recover();
}

export const CLUSTER_RESTART_SCENARIO: ScenarioScript = {
  name: "cluster-restart",
  title: "the cluster restarts",
  description: "Kills all nodes and starts them again.",
  play: (run) => stopCluster(run, SECOND_US),
};
