/** Defines the options of an interactive cluster and the services that its components share. */
import type { Observation, ObservationBody } from "@raftarium/observer";
import type { Fleet } from "@raftarium/sim-environment/environment/fleet";
import type { Sabotage } from "@raftarium/sim-environment/base/environment";
import type { Timeline } from "@raftarium/sim-environment/base/timeline";
import type { ClusterCopy } from "./copy.ts";
import type { StartingLogs } from "./starting-logs.ts";

export interface ClusterOptions {
  /** The seed, which may be any safe integer. */
  readonly seed: number;
  /** Cluster size, from 1 to 9. */
  readonly nodeCount: number;
  /** Receives observations, or null to disable them. Observing never affects the run. */
  readonly onObservation: ((observation: Observation) => void) | null;
  /** Broken replacements for components, used to test that violations are detected. */
  readonly sabotage?: Sabotage;
  /** A copy of another cluster's state to start from. It overrides `nodeCount` and `extraDelayMs`. */
  readonly copy?: ClusterCopy;
  /** The logs with which the nodes start. By default they are empty. */
  readonly logs?: StartingLogs;
  /** If true, PreVote and CheckQuorum are off, so that elections work as in the Raft paper. */
  readonly basicElections?: boolean;
  /**
   * If true, one of two simultaneous pre-candidates withdraws. Defaults to true, as on real nodes.
   * The nodes of a `copy` keep their own setting.
   */
  readonly preVoteTieBreak?: boolean;
  /** If true, a stale node ends its watches and waits. Defaults to true, as on real nodes. */
  readonly endsStaleCalls?: boolean;
  /** If true, a membership change continues after its timeout, as in the playground. */
  readonly finishesLateChanges?: boolean;
  /** The default for the maximum number of entries in one AppendEntries request. */
  readonly entriesPerAppendMax?: number;
  /** The cluster time that is added to every link so that each hop can be followed. */
  readonly extraDelayMs?: number;
}

/** Services shared by the components of an interactive cluster. */
export interface ClusterServices {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  /** Emits an observation about a node, or about the cluster if `nodeId` is 0. */
  readonly emit: (nodeId: number, body: ObservationBody) => void;
}
