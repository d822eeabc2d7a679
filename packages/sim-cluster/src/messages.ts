/** Defines the messages between the web UI and a simulation session. */
import type { ClientRequest, ClusterAction, TimedAction } from "@raftarium/faults";
import type { KeyPage, KeyPageRequest } from "@raftarium/protocol/key-page";
import type { Observation, StopCondition } from "@raftarium/observer";
import type { RequestResult } from "./client.ts";
import type { ClusterCopy } from "./copy.ts";
import type { LinkSwitches } from "./link-switches.ts";
import type { ActionResult } from "./membership.ts";
import type { ClusterOptions } from "./options.ts";
import type { TeachingOptions } from "./teaching-core.ts";
import type { TimeSegment } from "./time-scale.ts";
import type { RemovableRule } from "./variants.ts";

/** The inputs that fully determine an interactive run. */
export interface SimulatedRun
  extends
    TeachingOptions,
    Readonly<LinkSwitches>,
    Pick<ClusterOptions, "logs" | "basicElections" | "entriesPerAppendMax" | "extraDelayMs"> {
  readonly seed: number;
  readonly nodeCount: number;
  /** The actions in chronological order. */
  readonly actions: readonly TimedAction[];
  /**
   * A cluster state to start from at `COPY_RESTORED_US`. By default the run starts with new nodes.
   */
  readonly copy?: ClusterCopy;
  /**
   * The Raft rule that the nodes omit (see variants.ts).
   */
  readonly missingRule?: RemovableRule;
  /**
   * The earliest virtual time at which a branch may fork, so that a prepared setup cannot be
   * undone.
   */
  readonly beginsUs?: number;
}

/** Playback speed in cluster seconds per real second, and whether time is frozen. */
export interface PlaybackSpeed {
  readonly speed: number;
  readonly frozen: boolean;
}

/** A point in time of a run, with the inputs that reproduce it. */
export interface Moment {
  readonly run: SimulatedRun;
  /** Virtual time since the start of the run, in microseconds. */
  readonly atUs: number;
  readonly traceHash: string;
}

/** The serializable state of a branch. */
export interface SavedBranch extends Pick<Branch, "id" | "parentId"> {
  readonly partedUs: number;
  readonly endUs: number;
  readonly run: SimulatedRun;
  readonly seenUs: readonly number[];
  readonly inherited: number;
  readonly stretches: readonly TimeSegment[];
}

/** The serializable state of a session, including all its branches. */
export interface SavedSession {
  readonly futures: readonly SavedBranch[];
  readonly hereId: number;
  readonly speed: PlaybackSpeed;
}

/**
 * Summary of a branch of the simulation's history. Before `partedUs`, its history is the same as
 * its parent's. All times are display times.
 */
export interface Branch {
  readonly id: number;
  /** The parent branch's ID, or null for the root. */
  readonly parentId: number | null;
  readonly partedUs: number;
  /**
   * The first action after the fork, or null if there is none yet. The branch is named after this
   * action.
   */
  readonly begunBy: ClusterAction | null;
  /** The latest time that has been displayed in the branch. */
  readonly endUs: number;
}

export type MessageToSession = Readonly<
  /**
   * Fast-forwards a run to a virtual time or to its first leader, and then continues at `speed`.
   * The skipped time is displayed at `pastSpeed`, which defaults to real time.
   */
  | {
      kind: "begin";
      run: SimulatedRun;
      until: number | "leader";
      speed: PlaybackSpeed;
      pastSpeed?: number | undefined;
    }
  /** Restores a saved session. */
  | { kind: "restore"; kept: SavedSession }
  /** Forks a new branch at a display time and continues there at `speed`, which may be frozen. */
  | { kind: "part"; shownUs: number; speed: PlaybackSpeed }
  /** Switches to another branch, at the time where the user left it. */
  | { kind: "go"; futureId: number }
  | { kind: "act"; id: number; action: ClusterAction }
  | { kind: "ask"; id: number; request: ClientRequest }
  /** Reads keys from a node's local store. The response is null if the node is not running. */
  | { kind: "keys"; id: number; nodeId: number; wanted: KeyPageRequest }
  /** Changes only the given fields, because the session may have frozen time by itself. */
  | { kind: "speed"; speed: Partial<PlaybackSpeed> }
  | { kind: "run-until"; id: number; condition: StopCondition }
  /**
   * Performs recorded actions on a frozen cluster, and then plays it at `speed` up to the virtual
   * time `untilUs`. Unlike `act`, it lets no other time pass, so a recorded run repeats exactly.
   * A freeze ends it early, as `stop` does.
   */
  | { kind: "play"; id: number; actions: readonly TimedAction[]; untilUs: number; speed: number }
  /** Cancels a pending `run-until` or `play`. */
  | { kind: "stop" }
  /** Requests a shareable `Moment` for a display time, or for the present if `shownUs` is null. */
  | { kind: "moment"; id: number; shownUs: number | null }
  | { kind: "keep"; id: number }
>;

export type SessionResponse = ActionResult | RequestResult | Moment | SavedSession | KeyPage | null;

export type MessageFromSession = Readonly<
  /** Announces a new branch. The following observations replay it from its start. */
  | { kind: "begun" }
  | { kind: "observations"; observations: readonly Observation[] }
  /** Reports how much of the fast-forwarding is done. */
  | { kind: "progress"; percent: number }
  /** Announces that fast-forwarding has finished and normal playback begins. */
  | { kind: "ready"; shownUs: number; traceHash: string }
  /** Lists all branches. `hereId` is the one being displayed. */
  | { kind: "futures"; futures: readonly Branch[]; hereId: number }
  | { kind: "answer"; id: number; answer: SessionResponse }
>;
