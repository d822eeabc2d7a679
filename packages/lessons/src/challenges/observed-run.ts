/** A simulated run that is built one action at a time, together with its current cluster view. */
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import {
  createFold,
  type ClusterView,
  type MessageFlight,
  type Observation,
} from "@raftarium/observer";
import {
  createClusterForRun,
  type Moment,
  type SimulatedCluster,
  type SimulatedRun,
} from "@raftarium/sim-cluster";

/** A simulated run, and the virtual time at which it ends. */
export type RunWithEndTime = Pick<Moment, "run" | "atUs">;

export class ObservedRun {
  readonly cluster: SimulatedCluster;
  readonly #run: SimulatedRun;
  readonly #actions: TimedAction[] = [];
  readonly #fold = createFold();

  /** Creates the cluster of `run`, without performing its actions. */
  constructor(run: SimulatedRun, observer?: { take(observation: Observation): void }) {
    this.#run = run;
    const onObservation = (observation: Observation): void => {
      this.#fold.apply(observation);
      observer?.take(observation);
    };
    this.cluster = createClusterForRun(run, onObservation);
  }

  get view(): ClusterView {
    return this.#fold.snapshot();
  }

  /** The messages in flight, oldest first. */
  get messages(): readonly MessageFlight[] {
    return [...this.view.messages.values()].filter(({ end }) => end === null);
  }

  get moment(): Moment {
    const { nowUs: atUs, traceHash } = this.cluster;
    return { run: { ...this.#run, actions: [...this.#actions] }, atUs, traceHash };
  }

  act(action: ClusterAction): void {
    this.#actions.push({ atUs: this.cluster.nowUs, action });
    this.cluster.act(action);
    // Report the waiting messages again. The view marks a message as delivered when its duplicate
    // is delivered, although the original is still in flight.
    if (action.kind === "step" && action.step.what === "duplicate") this.cluster.emitWaiting(false);
  }

  /** Performs the actions of a run, and advances to its end. */
  replay({ run, atUs }: RunWithEndTime): this {
    for (const timed of run.actions) {
      this.cluster.run(timed.atUs);
      this.act(timed.action);
    }
    this.cluster.run(atUs);
    return this;
  }
}
