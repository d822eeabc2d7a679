/**
 * Ends a run with the procedure of the disaster recovery guide: one node continues alone, in
 * whatever state the faults have left it, and must grow into a cluster again. Recovery may lose
 * acknowledged writes, so the invariants of the old cluster do not apply to the new one.
 */
import { loggedState, recoverAlone } from "@raftarium/node";
import type { ConfigurationChange } from "@raftarium/raft";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunContext } from "../clients/run-context.ts";
import { describeProcess, snapshotFingerprintOf } from "./describe-process.ts";

/** The time for the whole procedure, in maximum election timeouts. */
const BOUND_ELECTIONS = 100;
const POLL_US = 50_000;

/** @param runUntil runs the simulation, and returns false if a violation ended the run */
export function checkDisasterRecovery(
  run: RunContext,
  runUntil: (untilUs: number) => boolean,
): void {
  const { fleet, rng, network, timeline, swarm, checker, counts, log } = run;
  const candidates = fleet.all.filter(
    ({ nodeId, configuration: { configuration } }) =>
      fleet.isUsable(nodeId) && configuration.voters.some((voter) => voter !== nodeId),
  );
  const [survivor, oldMember] = rng.shuffled(candidates);
  if (survivor === undefined || fleet.nextId === null) return;
  for (const process of fleet.processes) {
    process.retire();
    process.isImpostor = true;
  }
  const joiner = fleet.join(fleet.nextId);
  joiner.isImpostor = true;
  log?.(`node ${survivor.nodeId} is recovered alone, and node ${joiner.nodeId} joins it`);
  const { nodeId: id, address, disk } = survivor;
  const identity = {
    id,
    address,
    directoryId: disk.directoryId,
    clusterId: rng.integer(1, 2 ** 48),
  };
  survivor.appendAtStart((recovered) => {
    const members = loggedState(recovered).configuration ?? survivor.configuration.configuration;
    return recoverAlone(recovered, members, identity);
  });
  // One old member returns too, unless it is a majority of the old cluster by itself.
  const isMinority = (oldMember?.configuration.configuration.voters.length ?? 0) > 1;
  const started = [survivor, joiner, ...(isMinority ? [oldMember!] : [])];
  network.heal(started.map(({ nodeId }) => nodeId));
  for (const process of started) process.revive();

  const endUs = timeline.nowUs() + BOUND_ELECTIONS * swarm.electionTicksMax * swarm.tickUs;
  while (!hasGrown(survivor, joiner)) {
    if (timeline.nowUs() >= endUs) {
      const explanation =
        `expected recovered node ${id} to add and promote node ${joiner.nodeId}, but: ` +
        started.map(describeProcess).join("; ");
      return checker.report({ invariant: "progress", explanation, nodeIds: [id, joiner.nodeId] });
    }
    survivor.start();
    const change = nextChange(survivor, joiner);
    if (change !== null) survivor.changeMembers(change, () => undefined);
    if (!runUntil(timeline.nowUs() + POLL_US)) return;
  }
  counts.add("cluster recovered from one node");
  const [expected, found] = [survivor, joiner].map(({ running }) => snapshotFingerprintOf(running));
  if (expected === found || run.hostCustomMachine !== undefined) return;
  const explanation = `node ${joiner.nodeId} produces a snapshot of ${found}, but recovered node ${id} produces one of ${expected}`;
  checker.report({ invariant: "convergence", explanation, nodeIds: [joiner.nodeId] });
}

function nextChange(
  survivor: VirtualProcess,
  { nodeId, address }: VirtualProcess,
): ConfigurationChange | null {
  const { voters, learners } = survivor.configuration.configuration;
  if (voters.includes(nodeId)) return null;
  return learners.includes(nodeId)
    ? { kind: "promote", nodeId }
    : { kind: "add-learner", nodeId, address };
}

/** Returns true once both nodes have applied the promotion, and the same entries after it. */
function hasGrown(survivor: VirtualProcess, joiner: VirtualProcess): boolean {
  const { index, configuration } = joiner.configuration;
  const applied = joiner.appliedIndex();
  const isPromoted = configuration.voters.includes(joiner.nodeId) && applied >= index;
  return isPromoted && applied === survivor.appliedIndex();
}
