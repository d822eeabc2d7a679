/** Runs the scripted setup steps that bring a cluster into the initial state of a search. */
import type { Violation } from "@raftarium/checker";
import type { NodeStates } from "./node-states.ts";
import type { NodeStep, ClusterEvent } from "./steps.ts";

export interface SetupResult {
  readonly events: readonly ClusterEvent[];
  /** The node states visited during the setup, in order, beginning with the starting states. */
  readonly visited: readonly number[];
  /** The final state of each node. */
  readonly states: readonly number[];
  /** The invariant violation that stopped the setup steps early, or null if there was none. */
  readonly violation: Violation | null;
}

export function runSetup(nodes: NodeStates): SetupResult {
  const { nodeIds, setupSteps: openings } = nodes.start;
  const states = nodeIds.map((nodeId) => nodes.first(nodeId));
  const visited = [...states];
  const events: ClusterEvent[] = [];
  const inFlight: number[] = [];
  let violation: Violation | null = null;
  const take = (position: number, step: NodeStep): void => {
    const transition = nodes.transition(states[position]!, step);
    events.push({ kind: "step", position, step, keep: false, lost: [] });
    states[position] = transition.to;
    visited.push(transition.to);
    inFlight.push(...transition.sent);
    violation ??= transition.violation;
    const { pendingCount } = nodes.states[transition.to]!;
    if (violation === null && pendingCount > 0) take(position, { kind: "persisted" });
  };
  for (const { nodeId, step, among } of openings) {
    if (violation === null) take(nodeId - 1, step);
    for (let next = inFlight.shift(); next !== undefined; next = inFlight.shift()) {
      const { from, to } = nodes.messages[next]!;
      const arrives = among.includes(from) && among.includes(to);
      if (violation !== null) break;
      if (arrives) take(to - 1, { kind: "deliver", message: next });
      else events.push({ kind: "drop", message: next });
    }
  }
  return { events, visited, states, violation };
}
