/** One future of a simulated cluster: what was done in it, and at what pace it was seen. */
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import type { Observation } from "@raftarium/observer";
import { SimulatedCluster } from "./cluster.ts";
import { COPY_BEGINS_US } from "./copy.ts";
import type { Future, KeptFuture, Moment, SimulatedRun } from "./messages.ts";
import { Pace } from "./pace.ts";

/** The first, or one that parts from another at a virtual moment. */
export class OneFuture {
  readonly id: number;
  readonly parentId: number | null;
  readonly partedUs: number;
  readonly pace: Pace;
  readonly #run: SimulatedRun;
  /** All that was done, in order. */
  readonly #actions: TimedAction[];
  /** When each was seen to be done: while time stands still, the virtual moment does not say it. */
  readonly #seenUs: number[];
  /** Of these, how many were done before it parted. */
  readonly #inherited: number;
  /** Where it was left, virtual. */
  endUs: number;

  constructor(kept: KeptFuture) {
    this.id = kept.id;
    this.parentId = kept.parentId;
    this.partedUs = kept.partedUs;
    this.endUs = kept.endUs;
    this.pace = new Pace(kept.stretches);
    this.#run = kept.run;
    this.#actions = [...kept.run.actions];
    this.#seenUs = [...kept.seenUs];
    this.#inherited = kept.inherited;
  }

  /** One that shares nothing with others. */
  static first(run: SimulatedRun): OneFuture {
    const { stretches } = new Pace();
    const seenUs = run.actions.map(() => 0);
    const alone = { id: 1, parentId: null, partedUs: 0, endUs: 0, inherited: 0 };
    return new OneFuture({ ...alone, run, seenUs, stretches });
  }

  /** What it can be made of again. */
  kept(): KeptFuture {
    const { id, parentId, partedUs, endUs, pace } = this;
    const run = { ...this.#run, actions: this.#actions };
    const [seenUs, inherited] = [this.#seenUs, this.#inherited];
    return { id, parentId, partedUs, endUs, run, seenUs, inherited, stretches: pace.stretches };
  }

  note(atUs: number, action: ClusterAction, seenUs: number): void {
    this.#actions.push({ atUs, action });
    this.#seenUs.push(seenUs);
  }

  /**
   * The run as it was at a virtual moment.
   *
   * @param seenUs the same as it was seen: what was done after it, while time stood still, is left out
   */
  upTo(atUs: number, seenUs = Infinity): SimulatedRun {
    const isBefore = (done: TimedAction, at: number): boolean =>
      done.atUs < atUs || (done.atUs === atUs && this.#seenUs[at]! <= seenUs);
    return { ...this.#run, actions: this.#actions.filter(isBefore) };
  }

  /** Before it was copied, a cluster has no past here. */
  get beginsUs(): number {
    return this.#run.copy === undefined ? 0 : COPY_BEGINS_US;
  }

  /** From the moment that `upTo` speaks of. */
  parted(id: number, atUs: number, seenUs: number): OneFuture {
    const run = this.upTo(atUs, seenUs);
    const inherited = run.actions.length;
    return new OneFuture({
      id,
      parentId: this.id,
      partedUs: atUs,
      endUs: 0,
      run,
      seenUs: this.#seenUs.slice(0, inherited),
      inherited,
      stretches: this.pace.upTo(atUs).stretches,
    });
  }

  /** The first is on its own from where others first parted from it. */
  summary(others: readonly OneFuture[]): Future {
    const { id, parentId, pace } = this;
    const isFirst = parentId === null;
    const children = others.filter((other) => other.parentId === id);
    const partedUs = isFirst
      ? Math.min(this.endUs, ...children.map((child) => child.partedUs))
      : this.partedUs;
    const begun = isFirst
      ? this.#actions.find(({ atUs }) => atUs >= partedUs)
      : this.#actions[this.#inherited];
    return {
      id,
      parentId,
      partedUs: pace.shown(partedUs),
      begunBy: begun?.action ?? null,
      endUs: pace.shown(this.endUs),
    };
  }
}

/** Runs a list of actions again, in pieces. */
export class Replay {
  readonly cluster: SimulatedCluster;
  readonly #actions: readonly TimedAction[];
  #next = 0;

  constructor(run: SimulatedRun, onObservation: ((observation: Observation) => void) | null) {
    const { actions, ...begins } = run;
    this.cluster = new SimulatedCluster({ ...begins, onObservation });
    this.#actions = actions;
  }

  runTo(untilUs: number): void {
    for (; this.#next < this.#actions.length; this.#next += 1) {
      const { atUs, action } = this.#actions[this.#next]!;
      if (atUs > untilUs) break;
      this.cluster.run(atUs);
      this.cluster.act(action);
    }
    this.cluster.run(untilUs);
  }
}

/** With the hash that the run has there, in whatever engine. */
export function momentOf(run: SimulatedRun, atUs: number): Moment {
  const replay = new Replay(run, null);
  replay.runTo(atUs);
  return { run, atUs, traceHash: replay.cluster.traceHash };
}
