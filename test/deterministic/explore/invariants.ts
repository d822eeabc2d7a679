/**
 * The cluster-wide invariants that must hold in every state: those of the paper's Figure 3, and
 * durability of committed entries.
 */
import type { Violation } from "@raftarium/checker";
import type { NodeStates } from "./node-states.ts";
import type { NodeState } from "./steps.ts";
import type { HistoryTable } from "./history.ts";

export class Invariants {
  readonly #nodes: NodeStates;
  readonly #histories: HistoryTable;
  readonly #matching = new Map<number, Violation | null>();

  constructor(nodes: NodeStates, histories: HistoryTable) {
    this.#nodes = nodes;
    this.#histories = histories;
  }

  /**
   * Returns the first violated invariant, or null. Election safety and state machine safety are
   * checked in history.ts.
   */
  violation(states: readonly NodeState[], history: number): Violation | null {
    for (const [position, state] of states.entries()) {
      const missing = this.#histories.checkLeaderCompleteness(history, state);
      if (missing !== null) return missing;
      for (let other = position + 1; other < states.length; other += 1) {
        const mismatch = this.#mismatch(state.logNumber, states[other]!.logNumber);
        if (mismatch !== null) return mismatch;
      }
    }
    // Skip the durability check if membership can change, because the quorum changes too. In that
    // case, checking leader completeness suffices.
    return this.#nodes.start.changes.length > 0 ? null : this.#notDurable(states, history);
  }

  #notDurable(states: readonly NodeState[], history: number): Violation | null {
    const { committed } = this.#histories.all[history]!;
    if (committed.length === 0) return null;
    const counts = states.map((state) => this.#histories.durableCount(history, state));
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
    let violation = this.#matching.get(key);
    if (violation === undefined) {
      violation = mismatchOf(this.#nodes.logs[left]!, this.#nodes.logs[right]!);
      this.#matching.set(key, violation);
    }
    return violation;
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
