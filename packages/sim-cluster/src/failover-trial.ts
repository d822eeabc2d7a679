/** Measures one failover of a new cluster, as the experiment of the paper's Figure 16 does. */
import { hostFaultAction, type ClusterAction, type TimedAction } from "@raftarium/faults";
import {
  AvailabilityHistory,
  AvailabilityRecorder,
  EMPTY_VIEW,
  activeHostFaults,
  assessWrites,
  createFold,
  leaderOf,
  type FailoverConditions,
} from "@raftarium/observer";
import { createRng } from "@raftarium/sim-environment/base/rng";
import type { SimulatedRun } from "./messages.ts";
import { createClusterForRun } from "./simulated-cluster.ts";

export interface FailoverExperiment {
  readonly conditions: FailoverConditions;
  readonly options: Pick<SimulatedRun, "extraDelayMs" | "preVoteTieBreak">;
  /** The cluster time after which a trial stops waiting for a leader. */
  readonly limitMs: number;
}

export interface FailoverTrial {
  /** The run that repeats the trial, and the virtual time of its crash. */
  readonly run: SimulatedRun;
  readonly crashUs: number;
  /** False if the conditions left the cluster without a working leader to crash. */
  readonly hadLeader: boolean;
  /** The time from the crash to the next leader's first commit, or Infinity if none came in time. */
  readonly outageMs: number;
  /** True if a term passed without a working leader, usually because of a split vote. */
  readonly hasExtraTerm: boolean;
}

const POLL_US = 50_000;
/** The time in which a first leader registers its followers' data directories. */
const STARTUP_US = 300_000;

/** Returns the actions that recreate the conditions in a cluster whose ids count up from 1. */
function planSetup({ nodes, timing, sites, links }: FailoverConditions): ClusterAction[] {
  const renumber = (id: number): number => nodes.findIndex(({ nodeId }) => nodeId === id) + 1;
  const actions: ClusterAction[] = [{ kind: "timing", timing }];
  if (sites !== null) {
    const groups = sites.groups
      .map(({ nodeIds }) => nodeIds.map(renumber))
      .filter((group) => group.length > 0);
    actions.push({ kind: "sites", groups, roundTripMs: sites.roundTripMs });
  }
  const renumbered = links.map((link) => ({
    ...link,
    source: renumber(link.source),
    target: renumber(link.target),
  }));
  if (links.length > 0) actions.push({ kind: "links", links: renumbered });
  for (const [index, node] of nodes.entries()) {
    if (node.isDown) actions.push({ kind: "crash", nodeId: index + 1 });
    for (const fault of node.isDown ? [] : activeHostFaults(node))
      actions.push(hostFaultAction(fault, index + 1, fault.fromFields(node)));
  }
  return actions;
}

/** Starts a healthy cluster, applies the conditions, and crashes whichever node then leads. */
export function runFailoverTrial(experiment: FailoverExperiment, seed: number): FailoverTrial {
  const { conditions, options, limitMs } = experiment;
  const actions: TimedAction[] = [];
  const nodeCount = conditions.nodes.length;
  const run = { ...options, seed, nodeCount, actions, appliesWholeBatches: true };
  const fold = createFold();
  const history = new AvailabilityHistory();
  const recorder = new AvailabilityRecorder(EMPTY_VIEW, (event) => history.take(event));
  const cluster = createClusterForRun(run, (observation) => {
    // Most observations are about messages, on which no outage depends.
    if ("message" in observation.body) return;
    fold.apply(observation);
    recorder.take(observation, () => fold.glance());
  });
  const act = (action: ClusterAction): void => {
    actions.push({ atUs: cluster.nowUs, action });
    cluster.act(action, ({ ok, message }) => {
      if (!ok) throw new Error(message);
    });
  };
  const runUntil = (isDone: () => boolean): boolean => {
    const endUs = cluster.nowUs + limitMs * 1000;
    while (!isDone() && cluster.nowUs < endUs) cluster.run(cluster.nowUs + POLL_US);
    return isDone();
  };
  const isAvailable = (): boolean => assessWrites(fold.glance()) === "available";

  runUntil(isAvailable);
  cluster.run(cluster.nowUs + STARTUP_US);
  for (const action of planSetup(conditions)) act(action);
  let hadLeader = runUntil(isAvailable);
  if (hadLeader) {
    // The conditions take effect, and the crash falls on a random point between two heartbeats.
    const { electionTimeoutMaxMs, heartbeatMs } = conditions.timing;
    const phaseUs = createRng(seed).integer(0, Math.round(heartbeatMs * 1000));
    cluster.run(cluster.nowUs + Math.round(electionTimeoutMaxMs * 1000) + phaseUs);
    hadLeader = runUntil(isAvailable);
  }
  const trial = { run, crashUs: cluster.nowUs, hadLeader, outageMs: Infinity, hasExtraTerm: false };
  if (!hadLeader) return trial;
  const index = history.outages.length;
  act({ kind: "crash", nodeId: leaderOf(fold.glance())!.nodeId });
  // Nothing repairs a trial's cluster, so there is no need to wait for a lost majority.
  if (assessWrites(fold.glance()) === "no-majority") return trial;
  runUntil(() => history.outages[index]!.end !== undefined);
  const { start, end, term } = history.outages[index]!;
  if (end === undefined) return trial;
  return { ...trial, outageMs: end.clusterMs - start.clusterMs, hasExtraTerm: end.term > term + 1 };
}
