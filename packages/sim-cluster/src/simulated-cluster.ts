/** An interactive cluster that comes with its clients and services. */
import { ActionReplay, clusterOptionsOf } from "./branch.ts";
import { createClientSide } from "./client-side.ts";
import { InteractiveCluster } from "./cluster.ts";
import type { Moment, SimulatedRun } from "./messages.ts";
import type { ClusterOptions } from "./options.ts";
import { sabotageOf } from "./variant-code.ts";

export class SimulatedCluster extends InteractiveCluster {
  constructor(options: ClusterOptions) {
    super(options, createClientSide);
  }
}

/** Creates the cluster of a run, without performing its actions. */
export function createClusterForRun(
  run: SimulatedRun,
  onObservation: ClusterOptions["onObservation"],
): SimulatedCluster {
  return new SimulatedCluster(clusterOptionsOf(run, onObservation, sabotageOf));
}

/** Replays a run to `atUs` and returns that moment with its trace hash. */
export function momentOf(run: SimulatedRun, atUs: number): Moment {
  const cluster = createClusterForRun(run, null);
  new ActionReplay(cluster, run.actions).runTo(atUs);
  return { run, atUs, traceHash: cluster.traceHash };
}
