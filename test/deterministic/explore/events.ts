/** Enumerates the events that are enabled in a state, within the bounds. */
import type { ClusterEvent, NodeStep } from "./steps.ts";
import type { SearchBounds, CountedEvent } from "./bounds.ts";
import { counterOf, type StateLayout } from "./layout.ts";
import type { NodeStates } from "./node-states.ts";
import type { HistoryTable } from "./history.ts";

export class EventGenerator {
  readonly #nodes: NodeStates;
  readonly #histories: HistoryTable;
  readonly #layout: StateLayout;
  readonly #bounds: SearchBounds;

  constructor(
    nodes: NodeStates,
    histories: HistoryTable,
    layout: StateLayout,
    bounds: SearchBounds,
  ) {
    this.#nodes = nodes;
    this.#histories = histories;
    this.#layout = layout;
    this.#bounds = bounds;
  }

  of(state: Int32Array): ClusterEvent[] {
    const events: ClusterEvent[] = [];
    const addStep = (position: number, step: NodeStep, keep: boolean): void => {
      for (const lost of this.#losses(state, position, step, keep)) {
        events.push({ kind: "step", position, step, keep, lost });
      }
    };
    for (let position = 0; position < this.#layout.history; position += 1) {
      for (const step of this.#ownSteps(state, position)) addStep(position, step, false);
    }
    const count = state[this.#layout.messageCount]!;
    for (let position = 0; position < count; position += 1) {
      const message = state[this.#layout.messages + position]!;
      // Skip duplicates: identical messages are adjacent and lead to the same states.
      if (position > 0 && state[this.#layout.messages + position - 1] === message) continue;
      const to = this.#nodes.messages[message]!.to - 1;
      const step: NodeStep = { kind: "deliver", message };
      addStep(to, step, false);
      if (this.#isBelowBound(state, "duplicates")) addStep(to, step, true);
      if (this.#isBelowBound(state, "drops")) events.push({ kind: "drop", message });
    }
    return events;
  }

  /**
   * Returns each way to lose just enough of a step's messages that the others fit into the network.
   * If the bounds allow no such loss, the step loses nothing, and the search discards it.
   */
  #losses(state: Int32Array, position: number, step: NodeStep, keep: boolean): number[][] {
    if (!this.#isBelowBound(state, "overflows")) return [[]];
    const { to, sent, violation } = this.#nodes.transition(state[position]!, step);
    const { states } = this.#nodes;
    const deliveredCount = step.kind === "deliver" && !keep ? 1 : 0;
    const withheldChange = states[to]!.withheldCount - states[state[position]!]!.withheldCount;
    const inFlight = this.countInFlight(state) - deliveredCount + withheldChange + sent.length;
    const excess = inFlight - this.#bounds.inFlight;
    const dropsLeft = this.#bounds.drops - counterOf(this.#layout, state, "drops");
    if (violation !== null || excess <= 0 || excess > Math.min(sent.length, dropsLeft)) return [[]];
    return listSubsets(sent.length, excess);
  }

  /** Counts the messages of a state as the bound `inFlight` does. */
  countInFlight(state: Int32Array): number {
    let count = state[this.#layout.messageCount]!;
    for (let position = 0; position < this.#layout.history; position += 1) {
      count += this.#nodes.states[state[position]!]!.withheldCount;
    }
    return count;
  }

  #ownSteps(state: Int32Array, position: number): NodeStep[] {
    const { role, term, leaderId, pendingCount, commitIndex, snapshotIndex } =
      this.#nodes.states[state[position]!]!;
    const steps: NodeStep[] = [];
    if (pendingCount > 0) steps.push({ kind: "persisted" });
    else if (commitIndex > snapshotIndex && this.#isBelowBound(state, "snapshots")) {
      steps.push({ kind: "snapshot" });
    }
    if (role === "leader") {
      const command = counterOf(this.#layout, state, "requests") + 1;
      if (this.#isBelowBound(state, "requests")) steps.push({ kind: "request", command });
      if (this.#isBelowBound(state, "heartbeats")) steps.push({ kind: "heartbeat" });
      if (this.#isBelowBound(state, "changes")) {
        for (const change of this.#nodes.start.changes) steps.push({ kind: "change", change });
      }
      if (this.#isBelowBound(state, "transfers") && term < this.#bounds.terms) {
        for (const to of this.#nodes.start.nodeIds) {
          if (to !== position + 1) steps.push({ kind: "transfer", to });
        }
      }
    } else if (term < this.#bounds.terms && this.#nodes.start.candidates.includes(position + 1)) {
      if (this.#isBelowBound(state, "timeouts")) steps.push({ kind: "time-out" });
    }
    const isNextToTick =
      counterOf(this.#layout, state, "ticks") % this.#nodes.start.nodeIds.length === position;
    if (isNextToTick && this.#isBelowBound(state, "ticks")) steps.push({ kind: "tick" });
    // With lease reads, only reads on the leader are explored, because only the leader has a lease.
    const mayRead = this.#nodes.start.clock?.leaseReads ? role === "leader" : leaderId !== null;
    if (mayRead && this.#isBelowBound(state, "reads")) {
      const floor = this.#histories.all[state[this.#layout.history]!]!.committed.length;
      steps.push({ kind: "read", floor });
    }
    if (this.#isBelowBound(state, "crashes")) {
      for (let kept = 0; kept <= pendingCount; kept += 1) steps.push({ kind: "crash", kept });
    }
    return steps;
  }

  #isBelowBound(state: Int32Array, name: CountedEvent): boolean {
    return counterOf(this.#layout, state, name) < this.#bounds[name];
  }
}

/** Returns every set of `size` numbers below `end`. */
function listSubsets(end: number, size: number): number[][] {
  if (size === 0) return [[]];
  if (size > end) return [];
  const withLast = listSubsets(end - 1, size - 1).map((rest) => rest.concat(end - 1));
  return [...listSubsets(end - 1, size), ...withLast];
}
