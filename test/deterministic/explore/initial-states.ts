/**
 * The initial states of the searches: the nodes, their configuration and the setup steps that run
 * first.
 */
import type { Configuration, ConfigurationChange } from "@raftarium/raft";
import { UNREACHABLE_TICKS } from "./abstractions.ts";
import type { SetupStep } from "./steps.ts";
import { IDENTITY_PERMUTATION, permutationsOf } from "./symmetry.ts";

export interface InitialState {
  /** The node ids, consecutive from 1. */
  readonly nodeIds: readonly number[];
  /** The initial configuration of every node. */
  readonly configuration: Configuration;
  /** The membership changes that the search may request from a leader. */
  readonly changes: readonly ConfigurationChange[];
  readonly preVote: boolean;
  /** The tie-break compares node ids, so it rules out all permutations but the identity. */
  readonly preVoteTieBreak: boolean;
  /** The timing of a cluster with CheckQuorum. Null disables it, along with clock ticks. */
  readonly clock: {
    /** The duration of a leader lease. */
    readonly electionTicksMin: number;
    /** The time after which a leader that hears no quorum steps down. */
    readonly electionTicksMax: number;
    readonly leaseReads: boolean;
  } | null;
  /** Steps that run before the search, so that the interesting states are only a few steps away. */
  readonly setupSteps: readonly SetupStep[];
  /** The nodes that may start elections. */
  readonly candidates: readonly number[];
  /** The permutations of node ids under which this initial state is symmetric. */
  readonly permutations: readonly (readonly number[])[];
}

/** An initial state with three new nodes whose disks are empty. */
export const THREE_NEW_NODES: InitialState = {
  nodeIds: [1, 2, 3],
  configuration: configurationOf([1, 2, 3]),
  changes: [],
  preVote: false,
  preVoteTieBreak: false,
  clock: null,
  setupSteps: [],
  candidates: [1, 2, 3],
  permutations: permutationsOf([1, 2, 3]),
};

export const THREE_WITH_PRE_VOTE: InitialState = { ...THREE_NEW_NODES, preVote: true };

/** An initial state with two rivals whose pre-votes are subject to the tie-break. */
export const TWO_RIVALS: InitialState = {
  ...THREE_WITH_PRE_VOTE,
  preVoteTieBreak: true,
  candidates: [1, 2],
  permutations: [IDENTITY_PERMUTATION],
};

/** An initial state in which node 1 leads with PreVote, and only node 2 may replace it. */
export const LEADER_WITH_PRE_VOTE: InitialState = {
  ...THREE_WITH_PRE_VOTE,
  setupSteps: [{ nodeId: 1, step: { kind: "time-out" }, among: [1, 2, 3] }],
  candidates: [2],
  permutations: [IDENTITY_PERMUTATION],
};

/** An initial state with five new voters, so that one vote besides its own does not elect a node. */
export const FIVE_VOTERS: InitialState = {
  ...THREE_WITH_PRE_VOTE,
  nodeIds: [1, 2, 3, 4, 5],
  configuration: configurationOf([1, 2, 3, 4, 5]),
  candidates: [1, 2],
  permutations: permutationsOf([1, 2], [3, 4, 5]),
};

/** An initial state in which node 3 needs the leader's snapshot, which has two chunks. */
export const FOLLOWER_NEEDS_SNAPSHOT: InitialState = {
  ...THREE_WITH_PRE_VOTE,
  setupSteps: [
    { nodeId: 1, step: { kind: "time-out" }, among: [1, 2] },
    // Use a high command number, because the search numbers its own commands from 1.
    { nodeId: 1, step: { kind: "request", command: 26 }, among: [1, 2] },
    { nodeId: 1, step: { kind: "snapshot" }, among: [] },
  ],
  candidates: [2],
  permutations: [IDENTITY_PERMUTATION],
};

/** An initial state in which node 1 leads with a server's defaults: PreVote and CheckQuorum. */
export const DEFAULT_LEADER: InitialState = {
  ...LEADER_WITH_PRE_VOTE,
  clock: { electionTicksMin: 2, electionTicksMax: 2, leaseReads: false },
};

/** An initial state in which the leader of two voters may promote a learner or remove itself. */
export const TWO_AND_A_LEARNER: InitialState = {
  ...LEADER_WITH_PRE_VOTE,
  configuration: configurationOf([1, 2], [3]),
  changes: [
    { kind: "promote", nodeId: 3 },
    { kind: "remove", nodeId: 1 },
  ],
};

const ALL = [1, 2, 3, 4];

/**
 * An initial state with three voters and a learner. The learner may be promoted, and voters 2 and 3
 * may be removed.
 */
export const THREE_AND_A_LEARNER: InitialState = {
  ...THREE_NEW_NODES,
  nodeIds: ALL,
  configuration: configurationOf([1, 2, 3], [4]),
  changes: [
    { kind: "promote", nodeId: 4 },
    { kind: "remove", nodeId: 3 },
    { kind: "remove", nodeId: 2 },
  ],
  setupSteps: [{ nodeId: 1, step: { kind: "time-out" }, among: ALL }],
  candidates: [1, 2, 3],
  permutations: [IDENTITY_PERMUTATION],
};

/**
 * An initial state with four voters, in which the first leader has appended the removal of node 4
 * but has not replicated it.
 */
export const REMOVAL_UNREPLICATED: InitialState = {
  ...THREE_AND_A_LEARNER,
  configuration: configurationOf(ALL),
  changes: [{ kind: "remove", nodeId: 1 }],
  candidates: [1, 2],
  setupSteps: [
    { nodeId: 1, step: { kind: "time-out" }, among: ALL },
    { nodeId: 1, step: { kind: "change", change: { kind: "remove", nodeId: 4 } }, among: [] },
  ],
};

/**
 * The state that follows `REMOVAL_UNREPLICATED` when node 2 becomes the leader and its no-op entry
 * overwrites the removal entry.
 */
export const REMOVAL_REPLACED: InitialState = {
  ...REMOVAL_UNREPLICATED,
  setupSteps: [
    ...REMOVAL_UNREPLICATED.setupSteps,
    { nodeId: 2, step: { kind: "time-out" }, among: [2, 3, 4] },
    { nodeId: 2, step: { kind: "heartbeat" }, among: ALL },
  ],
};

const TWO_FOR_TWO: ConfigurationChange = {
  kind: "replace",
  voters: [1, 4, 5],
  learners: [],
  addresses: {},
};

/**
 * An initial state in which joint consensus is replacing two of three voters, and only the new
 * voters have received the change.
 */
export const REPLACING_TWO_VOTERS: InitialState = {
  ...THREE_AND_A_LEARNER,
  nodeIds: [...ALL, 5],
  configuration: configurationOf([1, 2, 3], [4, 5]),
  changes: [TWO_FOR_TWO],
  setupSteps: [
    { nodeId: 1, step: { kind: "time-out" }, among: [...ALL, 5] },
    { nodeId: 1, step: { kind: "change", change: TWO_FOR_TWO }, among: [1, 4, 5] },
  ],
  candidates: [1, 2],
};

const LEASE_TICKS = 3;
/** One tick of each node's clock. */
const TICKS: readonly SetupStep[] = [1, 2, 3].map((nodeId) => {
  return { nodeId, step: { kind: "tick" }, among: [1, 2] };
});

/** An initial state in which node 1 is the leader and holds a leader lease granted by node 2. */
export const LEADER_WITH_LEASE: InitialState = {
  ...THREE_NEW_NODES,
  clock: { electionTicksMin: LEASE_TICKS, electionTicksMax: UNREACHABLE_TICKS, leaseReads: true },
  setupSteps: [
    // A node grants no votes during the first lease duration after its start.
    ...Array.from({ length: LEASE_TICKS }, () => TICKS).flat(),
    { nodeId: 1, step: { kind: "time-out" }, among: [1, 2] },
    ...TICKS,
  ],
  candidates: [2],
  permutations: [IDENTITY_PERMUTATION],
};

function configurationOf(
  voters: readonly number[],
  learners: readonly number[] = [],
): Configuration {
  return { voters, votersOutgoing: [], learners, addresses: {} };
}
