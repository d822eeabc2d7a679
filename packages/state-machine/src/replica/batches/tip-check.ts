/**
 * Compares the tip with the state that its logged effects build, from time to time. A bug in the
 * encoding would damage all replicas equally, so their own comparison could not find it.
 */
import { knob } from "@raftarium/knobs";
import type { StateMachine } from "@raftarium/node";
import { hashInSteps } from "../comparison/own-hash.ts";
import type { CoordinatorPorts } from "../base/ports.ts";

const PAUSE_MS_MIN = knob("tipCheck.pauseMsMin", 10_000, [0, 500]);
/** Checks are this many times their own cost apart, so that they take 1 % of the time. */
const SPACING = 100;

type Hashable = Pick<StateMachine, "stateHash">;

export class TipCheck {
  readonly #ports: Pick<CoordinatorPorts, "defer" | "monotonicMs">;
  /** The monotonic time at which the next check may begin. It is Infinity during one. */
  #nextMs: number;
  #costMs = 0;

  /** @param hashCostMs the time that a hash of the state takes */
  constructor(ports: Pick<CoordinatorPorts, "defer" | "monotonicMs">, hashCostMs: number) {
    this.#ports = ports;
    this.#nextMs = ports.monotonicMs() + Math.max(PAUSE_MS_MIN.value, SPACING * 2 * hashCostMs);
  }

  /**
   * Starts to hash the tip if a check is due. The returned function must be called at the moment at
   * which the committed state has the same commands.
   */
  begin(tip: Hashable, onDifference: () => void): ((committed: Hashable) => void) | null {
    if (this.#ports.monotonicMs() < this.#nextMs) return null;
    [this.#nextMs, this.#costMs] = [Infinity, 0];
    let first: number | null = null;
    const finish = (hash: number): void => {
      if (first === null) return void (first = hash);
      const pauseMs = Math.max(PAUSE_MS_MIN.value, SPACING * this.#costMs);
      this.#nextMs = this.#ports.monotonicMs() + pauseMs;
      if (hash !== first) onDifference();
    };
    this.#step(hashInSteps(tip), finish);
    return (committed) => this.#step(hashInSteps(committed), finish);
  }

  #step(steps: Iterator<unknown, number>, done: (hash: number) => void): void {
    const startMs = this.#ports.monotonicMs();
    const step = steps.next();
    this.#costMs += this.#ports.monotonicMs() - startMs;
    if (step.done === true) done(step.value);
    else this.#ports.defer(() => this.#step(steps, done));
  }
}
