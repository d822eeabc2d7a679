/** Clusters of five in which the node that wins the tie-break may be unable to win the election. */
import type { Core } from "@raftarium/raft/core";
import { runTrials, type ElectionSummary } from "../../../tools/bench/elections/measure.ts";
import type { Experiment } from "../../../tools/bench/elections/experiments.ts";
import { FailoverTrial, type TrialOptions } from "../../../tools/bench/elections/trial.ts";

export interface Network extends Pick<TrialOptions, "priorities"> {
  /** Injects the faults, just before the leader crashes. */
  readonly prepare: (trial: FailoverTrial) => void;
  /** True if the only node that can win must not withdraw at all. */
  readonly isUndelayed?: true;
}

const LEADER_ID = 3;
/** The hub has the highest id, so it loses every tie. */
const HUB_ID = 5;

function slowDownLinks(trial: FailoverTrial): void {
  trial.setLatency(100);
  trial.settle();
}

function connectOnlyHub(trial: FailoverTrial): void {
  trial.dropMessages((source, target) => source !== HUB_ID && target !== HUB_ID);
}

function prepareHub(trial: FailoverTrial, fullDiskIds: readonly number[] = []): void {
  for (const nodeId of fullDiskIds)
    trial.act({ kind: "disk", nodeId, disk: { delayMs: 0, fail: false, full: true } });
  slowDownLinks(trial);
  connectOnlyHub(trial);
}

export const NETWORKS: Readonly<Record<string, Network>> = {
  "the lowest id cannot receive, and its clock runs at 10×": {
    prepare(trial) {
      slowDownLinks(trial);
      trial.dropMessages((_, target) => target === 1);
      trial.act({ kind: "clock", nodeId: 1, clock: { rate: 10 } });
    },
  },
  "only a hub keeps its links": { prepare: prepareHub },
  "only a hub keeps its links among three sites": {
    prepare(trial) {
      trial.act({ kind: "sites", groups: [[1, 2], [3, 4], [5]], roundTripMs: 150 });
      trial.settle();
      connectOnlyHub(trial);
    },
  },
  "the hub has the lowest priority": {
    priorities: { 1: 1, 2: 1, 4: 1, [LEADER_ID]: 2 },
    prepare: prepareHub,
  },
  "some of the hub's rivals have full disks": { prepare: (trial) => prepareHub(trial, [1, 4]) },
  "the hub's disk is full": { prepare: (trial) => prepareHub(trial, [HUB_ID]), isUndelayed: true },
  "the disks of the hub and its rivals are full": {
    prepare: (trial) => prepareHub(trial, [1, 2, 4, HUB_ID]),
    isUndelayed: true,
  },
  "the hub's rivals are leaving in a joint configuration": {
    prepare(trial) {
      slowDownLinks(trial);
      trial.cluster.act({ kind: "set-voters", nodeIds: [LEADER_ID, 4, HUB_ID] });
      trial.waitFor("a joint configuration on every node", () =>
        [...trial.cores.values()].every(
          (core) => core.status().configuration.votersOutgoing.length > 0,
        ),
      );
      connectOnlyHub(trial);
    },
  },
};

export interface Comparison {
  readonly withTieBreak: ElectionSummary;
  readonly withoutTieBreak: ElectionSummary;
  /** The number of trials whose winner had first withdrawn in vain. */
  readonly delayedCount: number;
}

export function compareElections(
  { prepare, priorities = {} }: Network,
  trialCount: number,
): Comparison {
  let delayedCount = 0;
  const experiment: Experiment = (options) => {
    const trial = new FailoverTrial({ ...options, priorities });
    if (trial.leaderId !== LEADER_ID) trial.act({ kind: "transfer-leadership", nodeId: LEADER_ID });
    trial.waitFor("the transfer", () => trial.cluster.leaderId === LEADER_ID);
    trial.settle();
    prepare(trial);
    const failover = trial.failOver("elected");
    const winner = trial.cores.get(trial.cluster.leaderId ?? 0)?.inside() as Core | undefined;
    if (winner !== undefined && winner.withdrawnTerm === winner.term) delayedCount += 1;
    return failover;
  };
  const withTieBreak = runTrials(experiment, "default", trialCount);
  return {
    withTieBreak,
    delayedCount,
    withoutTieBreak: runTrials(experiment, "no tie-break", trialCount),
  };
}
