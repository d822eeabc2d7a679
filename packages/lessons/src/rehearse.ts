/** Turns the actions that were recorded on real processes into a simulated run. */
import type { TimedAction } from "@raftarium/faults";
import {
  LEADER_WAIT_US,
  NodeMapping,
  mapNodeIds,
  needsLeader,
} from "@raftarium/faults/node-mapping";
import { capitalized } from "@raftarium/narration";
import { createClusterForRun, type SimulatedRun } from "@raftarium/sim-cluster";

/** The delay before the first action, so that the simulated cluster can elect a leader. */
const BEFORE_US = 1_500_000;
/** The time that is simulated after the last action, so that its effect is visible. */
const AFTER_US = 1_000_000;
const POLL_US = 50_000;

export interface Rehearsal {
  readonly run: SimulatedRun;
  readonly atUs: number;
  /** Sentences on where the run may differ from the recorded one. */
  readonly differences: readonly string[];
}

/**
 * Simulates the actions once, to learn which node leads at each of them.
 *
 * @param nodeIds the nodes before the first action, in ascending order.
 */
export function rehearse(recorded: readonly TimedAction[], nodeIds: readonly number[]): Rehearsal {
  const actions: TimedAction[] = [];
  const run = { seed: 42, nodeCount: nodeIds.length, actions };
  const cluster = createClusterForRun(run, () => {});
  const mapping = new NodeMapping();
  const { differences } = mapping;
  // A simulation numbers its nodes from 1, without the gaps that removed nodes have left.
  const renumber = (id: number): number =>
    nodeIds.indexOf(id) + 1 || nodeIds.length + Math.max(1, id - nodeIds.at(-1)!);
  const portable = recorded.filter(({ action }) => action.kind !== "step");
  if (portable.length < recorded.length)
    differences.push("Manual steps are left out, because a simulation has other messages.");
  let delayUs = BEFORE_US;
  for (const timed of portable) {
    cluster.run(timed.atUs + delayUs);
    const deadlineUs = cluster.nowUs + (needsLeader(timed.action) ? LEADER_WAIT_US : 0);
    while (cluster.leaderId === null && cluster.nowUs < deadlineUs)
      cluster.run(cluster.nowUs + POLL_US);
    delayUs = cluster.nowUs - timed.atUs;
    const action = mapping.adapt(mapNodeIds(timed.action, renumber), cluster.leaderId);
    if (action === null) continue;
    actions.push({ atUs: cluster.nowUs, action });
    cluster.act(action, ({ ok, message }) => {
      // A request is recorded even if it fails, so its failure is no difference.
      if (!ok && action.kind !== "request") differences.push(`${capitalized(message)}.`);
    });
  }
  cluster.run(cluster.nowUs + AFTER_US);
  return { run, atUs: cluster.nowUs, differences };
}
