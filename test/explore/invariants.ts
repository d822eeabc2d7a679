/**
 * The cluster-wide invariants that must hold in every state: those of the paper's Figure 3, and
 * durability of committed entries.
 */
import type { Violation } from "@raftarium/checker";
import type { Nodes } from "./nodes.ts";
import type { NodeState } from "./steps.ts";
import type { Pasts } from "./past.ts";

export class Invariants {
  readonly #nodes: Nodes;
  readonly #pasts: Pasts;
  readonly #matching = new Map<number, Violation | null>();

  constructor(nodes: Nodes, pasts: Pasts) {
    this.#nodes = nodes;
    this.#pasts = pasts;
  }

  /**
   * Returns the first violated invariant, or null. Election safety and state machine safety are
   * checked in history.ts.
   */
  broken(states: readonly NodeState[], past: number): Violation | null {
    for (const [place, state] of states.entries()) {
      const lack = this.#pasts.whatLeaderLacks(past, state);
      if (lack !== null) return lack;
      for (let other = place + 1; other < states.length; other += 1) {
        const mismatch = this.#mismatch(state.logNumber, states[other]!.logNumber);
        if (mismatch !== null) return mismatch;
      }
    }
    // Skip the durability check if membership can change, because the quorum changes too. Leader
    // completeness suffices there.
    return this.#nodes.start.changes.length > 0 ? null : this.#notDurable(states, past);
  }

  #notDurable(states: readonly NodeState[], past: number): Violation | null {
    const { committed } = this.#pasts.all[past]!;
    if (committed.length === 0) return null;
    const counts = states.map((state) => this.#pasts.durableCount(past, state));
    const durable = counts.toSorted((left, right) => right - left)[Math.floor(counts.length / 2)]!;
    if (durable === committed.length) return null;
    const { entry } = committed[durable]!;
    const explanation = `${entry} at index ${durable + 1} is committed, but not on a majority's disks`;
    return { invariant: "committed is durable", explanation, nodeIds: this.#nodes.start.nodeIds };
  }

  /**
   * Checks Log Matching: if two logs have the same term at an index, they are identical up to that
   * index.
   */
  #mismatch(left: number, right: number): Violation | null {
    if (left === right) return null;
    const key = left * 67_108_864 + right;
    let broken = this.#matching.get(key);
    if (broken === undefined) {
      broken = mismatchOf(this.#nodes.logs[left]!, this.#nodes.logs[right]!);
      this.#matching.set(key, broken);
    }
    return broken;
  }
}

function mismatchOf(left: readonly string[], right: readonly string[]): Violation | null {
  let at = Math.min(left.length, right.length) - 1;
  while (at >= 0 && Number.parseInt(left[at]!, 10) !== Number.parseInt(right[at]!, 10)) at -= 1;
  for (let before = at; before >= 0; before -= 1) {
    if (left[before] === right[before]) continue;
    const explanation =
      `two logs have the same term at index ${at + 1}, but at index ${before + 1} one has ` +
      `${left[before]} and the other ${right[before]}`;
    return { invariant: "log matching", explanation, nodeIds: [] };
  }
  return null;
}
