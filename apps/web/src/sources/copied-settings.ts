/** Lists the settings of a real cluster, and how a simulated copy of it gets each one. */
import type { ClusterAction } from "@raftarium/faults";
import type { ClusterView } from "@raftarium/observer";
import { COPY_RESTORED_US, type SimulatedRun } from "@raftarium/simulator/cluster";
import { LINK_SWITCHES } from "@raftarium/simulator/link-switches";

/**
 * Returns the options and actions that the playground's `ClusterCopy` lacks. That copy has the
 * nodes' own options and faults, the links, the sites and the timeouts.
 */
export function copySettings(view: ClusterView): Omit<SimulatedRun, "seed" | "nodeCount"> {
  const { extraDelayMs, load, hasSteadyWrites } = view;
  const actions: ClusterAction[] = [];
  if (load !== undefined && load.requestsPerSecond > 0)
    actions.push({ kind: "load", requestsPerSecond: load.requestsPerSecond });
  if (hasSteadyWrites) actions.push({ kind: "steady-writes", running: true });
  return {
    // Real nodes follow every rule that a released link may lack.
    ...Object.fromEntries(LINK_SWITCHES.map(({ option }) => [option, true])),
    ...(extraDelayMs !== undefined && { extraDelayMs }),
    actions: actions.map((action) => ({ atUs: COPY_RESTORED_US, action })),
  };
}
