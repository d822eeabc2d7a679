/**
 * A branch of an interactive simulation's history. It records the actions taken and the playback
 * speeds used.
 */
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import { startRaftNode } from "@raftarium/node";
import { teachingCoreOf } from "./teaching-core.ts";
import type { InteractiveCluster } from "./cluster.ts";
import { COPY_RESTORED_US } from "./copy.ts";
import { ALL_SWITCHES_ON } from "./link-switches.ts";
import type { Branch, SavedBranch, SimulatedRun } from "./messages.ts";
import type { ClusterOptions } from "./options.ts";
import { TimeScale } from "./time-scale.ts";
import type { sabotageOf } from "./variant-code.ts";

const startSplittingNode: typeof startRaftNode = (options, ports, done) =>
  startRaftNode({ ...options, turnsPerBatch: 4 }, ports, done);

/** Returns the options of a run's cluster. */
export function clusterOptionsOf(
  run: SimulatedRun,
  onObservation: ClusterOptions["onObservation"],
  createVariant: typeof sabotageOf,
): ClusterOptions {
  // A copy comes from real nodes, which follow every rule that a released link may lack.
  const {
    actions: _actions,
    missingRule,
    appliesWholeBatches,
    ...options
  } = run.copy === undefined ? run : { ...ALL_SWITCHES_ON, ...run };
  const sabotage = {
    ...(appliesWholeBatches !== true && { startRaftNode: startSplittingNode }),
    ...(missingRule !== undefined && createVariant(missingRule)),
  };
  const createRaft = teachingCoreOf(options, sabotage.createRaft);
  const { preVoteTieBreak = false, endsStaleCalls = false } = options;
  const rules = { preVoteTieBreak, endsStaleCalls };
  return { sabotage: { ...sabotage, createRaft }, ...options, ...rules, onObservation };
}

/** The root branch, or a branch that forks from another at a virtual time. */
export class BranchState {
  readonly id: number;
  readonly parentId: number | null;
  readonly partedUs: number;
  readonly timeScale: TimeScale;
  readonly #run: SimulatedRun;
  /** All actions of the branch in order, including the inherited ones. */
  readonly #actions: TimedAction[];
  /** Display time of each action. While time is frozen, several actions share one virtual time. */
  readonly #seenUs: number[];
  /** Number of actions inherited from the parent branch. */
  readonly #inherited: number;
  /** Virtual time at which the user last left the branch. */
  endUs: number;

  constructor(save: SavedBranch) {
    this.id = save.id;
    this.parentId = save.parentId;
    this.partedUs = save.partedUs;
    this.endUs = save.endUs;
    this.timeScale = new TimeScale(save.stretches);
    this.#run = save.run;
    this.#actions = [...save.run.actions];
    this.#seenUs = [...save.seenUs];
    this.#inherited = save.inherited;
  }

  /**
   * Creates the root branch of an interactive simulation, from which all other branches descend.
   */
  static root(run: SimulatedRun): BranchState {
    const { stretches } = new TimeScale();
    const seenUs = run.actions.map(() => 0);
    const alone = { id: 1, parentId: null, partedUs: 0, endUs: 0, inherited: 0 };
    return new BranchState({ ...alone, run, seenUs, stretches });
  }

  /** Returns the serializable state from which the branch can be restored. */
  save(): SavedBranch {
    const { id, parentId, partedUs, endUs, timeScale } = this;
    const run = { ...this.#run, actions: this.#actions };
    const [seenUs, inherited] = [this.#seenUs, this.#inherited];
    return {
      id,
      parentId,
      partedUs,
      endUs,
      run,
      seenUs,
      inherited,
      stretches: timeScale.stretches,
    };
  }

  record(atUs: number, action: ClusterAction, seenUs: number): void {
    this.#actions.push({ atUs, action });
    this.#seenUs.push(seenUs);
  }

  /**
   * Returns the run with only the actions up to the virtual time `atUs`.
   *
   * @param seenUs a limit on display time. Actions performed while time is frozen share one virtual
   *   time, and this limit excludes the later ones.
   */
  upTo(atUs: number, seenUs = Infinity): SimulatedRun {
    const isBefore = (done: TimedAction, at: number): boolean =>
      done.atUs < atUs || (done.atUs === atUs && this.#seenUs[at]! <= seenUs);
    return { ...this.#run, actions: this.#actions.filter(isBefore) };
  }

  /**
   * The earliest virtual time of the branch. A copied cluster has no history before the time at
   * which it was copied.
   */
  get beginsUs(): number {
    return this.#run.beginsUs ?? (this.#run.copy === undefined ? 0 : COPY_RESTORED_US);
  }

  /** Forks a new branch at the time given by `atUs` and `seenUs`, as in `upTo`. */
  fork(id: number, atUs: number, seenUs: number): BranchState {
    const run = this.upTo(atUs, seenUs);
    const inherited = run.actions.length;
    return new BranchState({
      id,
      parentId: this.id,
      partedUs: atUs,
      endUs: 0,
      run,
      seenUs: this.#seenUs.slice(0, inherited),
      inherited,
      stretches: this.timeScale.upTo(atUs).stretches,
    });
  }

  /**
   * Summarizes the branch for display. The root branch has no fork time of its own, so it uses that
   * of its earliest child.
   */
  summary(others: readonly BranchState[]): Branch {
    const { id, parentId, timeScale } = this;
    const isFirst = parentId === null;
    const children = others.filter((other) => other.parentId === id);
    const partedUs = isFirst
      ? Math.min(this.endUs, ...children.map((child) => child.partedUs))
      : this.partedUs;
    const firstAction = isFirst
      ? this.#actions.find(({ atUs }) => atUs >= partedUs)
      : this.#actions[this.#inherited];
    return {
      id,
      parentId,
      partedUs: timeScale.shown(partedUs),
      begunBy: firstAction?.action ?? null,
      endUs: timeScale.shown(this.endUs),
    };
  }
}

/** Replays a list of timed actions incrementally. */
export class ActionReplay {
  readonly cluster: InteractiveCluster;
  readonly #actions: readonly TimedAction[];
  #next = 0;

  constructor(cluster: InteractiveCluster, actions: readonly TimedAction[]) {
    this.cluster = cluster;
    this.#actions = actions;
  }

  /** Returns true if it has performed an action. */
  runTo(untilUs: number): boolean {
    const first = this.#next;
    for (; this.#next < this.#actions.length; this.#next += 1) {
      const { atUs, action } = this.#actions[this.#next]!;
      if (atUs > untilUs) break;
      this.cluster.run(atUs);
      this.cluster.act(action);
    }
    this.cluster.run(untilUs);
    return this.#next > first;
  }
}
