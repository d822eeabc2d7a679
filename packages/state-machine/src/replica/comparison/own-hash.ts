/** Computes this node's hash of its state, in steps. */
import type { StateMachine } from "@raftarium/node";
import type { LogIndex } from "@raftarium/raft";
import { assert } from "@raftarium/raft/assert";
import { checksumOf } from "../../values/checksums.ts";

type Hashable = Pick<StateMachine, "stateHash">;
type HashSteps = Iterator<unknown, number>;

type HashState =
  /** The node has no hash that it could compare. */
  | { readonly kind: "none" }
  /** The hash will be compared with those of the other members. */
  | { readonly kind: "computing"; readonly index: LogIndex; readonly steps: HashSteps }
  /** The hash will be compared with `expected`, which the writer of a restored snapshot has recorded. */
  | {
      readonly kind: "checking-restore";
      readonly index: LogIndex;
      readonly steps: HashSteps;
      readonly expected: number;
    }
  | { readonly kind: "complete"; readonly index: LogIndex; readonly hash: number };

const NONE: HashState = { kind: "none" };

export class OwnHash {
  /** The time that the latest hash has taken. */
  costMs = 0;
  #state: HashState = NONE;
  readonly #machine: Hashable;
  readonly #monotonicMs: () => number;
  readonly #onRestoreChecked: (index: LogIndex, isIntact: boolean) => void;

  constructor(
    machine: Hashable,
    monotonicMs: () => number,
    onRestoreChecked: (index: LogIndex, isIntact: boolean) => void,
  ) {
    this.#machine = machine;
    this.#monotonicMs = monotonicMs;
    this.#onRestoreChecked = onRestoreChecked;
  }

  get kind(): HashState["kind"] {
    return this.#state.kind;
  }

  /** The index of the hashed state, or 0. */
  get index(): LogIndex {
    return this.#state.kind === "none" ? 0 : this.#state.index;
  }

  /** The hash, or 0 unless it is complete. */
  get hash(): number {
    return this.#state.kind === "complete" ? this.#state.hash : 0;
  }

  get isRunning(): boolean {
    return "steps" in this.#state;
  }

  /**
   * Begins to hash the present state. `step` must be called before that state changes.
   *
   * @param expected the hash that a restored snapshot records, or 0
   */
  start(index: LogIndex, expected: number): void {
    assert(!this.isRunning, "an unfinished hash must be aborted, so that it releases the state");
    const steps = hashInSteps(this.#machine);
    this.costMs = 0;
    this.#state =
      expected === 0
        ? { kind: "computing", index, steps }
        : { kind: "checking-restore", index, steps, expected };
  }

  /** Continues the hash in progress. Returns true if it needs more steps. */
  step(): boolean {
    const state = this.#state;
    if (!("steps" in state)) return false;
    const startMs = this.#monotonicMs();
    const step = state.steps.next();
    this.costMs += this.#monotonicMs() - startMs;
    if (step.done !== true) return true;
    const { index } = state;
    // The check of a restore confirms nothing, so the node still asks for a comparison with the others.
    this.#state = state.kind === "computing" ? { kind: "complete", index, hash: step.value } : NONE;
    if (state.kind === "checking-restore")
      this.#onRestoreChecked(index, step.value === state.expected);
    return false;
  }

  abort(): void {
    if ("steps" in this.#state) this.#state.steps.return?.();
    this.#state = NONE;
  }
}

export function* hashInSteps(machine: Hashable): Generator<unknown, number> {
  const hash = machine.stateHash!();
  return checksumOf(typeof hash === "object" && "next" in hash ? yield* hash : hash);
}
