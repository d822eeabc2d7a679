/** The interface of a simulated cluster, which `sources/simulation.ts` implements. */
import type { TimedAction } from "@raftarium/faults";
import type { NameBindings, TrackedStep } from "@raftarium/lessons";
import type { Goal, GoalReached, RunWithEndTime } from "@raftarium/lessons/challenges";
import type { Referee } from "@raftarium/lessons/referee";
import type { ClusterView } from "@raftarium/observer";
import type { Branch, Moment, SavedSession } from "@raftarium/sim-cluster";
import type { RemovableRule } from "@raftarium/sim-cluster/variants";
import type { Store } from "../base/store.ts";
import type { ClusterCommands } from "../commands/types.ts";
import type { ObservationSource } from "./source.ts";

export interface SimulationState {
  readonly seed: number;
  readonly nodeCount: number;
  readonly branches: readonly Branch[];
  /** The id of the simulation branch being displayed, or 0 if no branch exists yet. */
  readonly currentBranchId: number;
  /** The last cluster view of each branch, by branch id. */
  readonly lastViews: ReadonlyMap<number, ClusterView>;
  /** True while the simulation is fast-forwarding to the moment to display. */
  readonly isLoading: boolean;
  /** How much of a long fast-forward is done, or null unless one is on the screen. */
  readonly loadedPercent: number | null;
  /**
   * True if the trace hash in the shared URL differs from this run's hash, which means that another
   * version of Raftarium created the URL.
   */
  readonly isOfAnotherVersion: boolean;
  /** The rule that the nodes lack, or null if they run correct Raft. */
  readonly missingRule: RemovableRule | null;
  /** Set once the displayed branch has reached the goal that `trackGoal` named. */
  readonly goalReached: GoalReached | null;
  /** The number of times that the run has been replaced by a new one. */
  readonly restartCount: number;
  /** True while a challenge's run is not the learner's own. It is saved together with the run. */
  readonly isReplay: boolean;
}

/** The live cluster that a simulation was copied from, and the time of the copy. */
export interface CopyOrigin {
  readonly live: ObservationSource;
  readonly atMs: number;
}

export interface Simulation extends ObservationSource {
  /**
   * Describes the live cluster that this simulation was copied from. Null if the simulation started
   * from a seed.
   */
  readonly origin: CopyOrigin | null;
  readonly state: Store<SimulationState>;
  /**
   * Returns cluster commands that each start a new simulation branch at the given time before they
   * run.
   */
  commandsAt(shownUs: number): ClusterCommands;
  /** Starts a new branch at the given time and keeps the speed. Resolves once it is displayed. */
  rewind(shownUs: number, frozen: boolean): Promise<unknown>;
  /**
   * Switches to another branch of the simulation and continues running from the end of that branch.
   */
  switchBranch(branchId: number): void;
  /**
   * Returns the data needed to build a link to the given time on the timeline. Pass null for the
   * present.
   */
  moment(shownUs: number | null): Promise<Moment>;
  /** Sets up the frozen cluster for a lesson. */
  arrange(lesson: string): Promise<NameBindings | null>;
  /**
   * Makes the current branch deliver every view that changes a lesson's step, and stop at the event
   * that completes a step with `freezes`. Null ends the tracking.
   */
  trackStep(step: TrackedStep | null): void;
  /** Returns the data needed to restore the session's current state. */
  saveSession(): Promise<SavedSession>;
  /** Replaces the run and all its branches, and freezes the new run at its end. */
  restart(end: RunWithEndTime): Promise<unknown>;
  /** Performs recorded actions on the frozen cluster, and plays it at `speed` up to `untilUs`. */
  play(
    actions: readonly TimedAction[],
    untilUs: number,
    speed: number,
    signal: AbortSignal,
  ): Promise<unknown>;
  /** Watches the runs that begin from now on for a goal that is reached after `fromUs`. */
  trackGoal(goal: Goal, fromUs: number): void;
  /** Calls a method of the referee in the worker. */
  referee<Method extends keyof Referee>(
    method: Method,
    ...args: Parameters<Referee[Method]>
  ): Promise<ReturnType<Referee[Method]>>;
}
