/** Runs the scripted setup steps that bring a cluster into the initial state of a search. */
import type { Violation } from "@raftarium/checker";
import type { Nodes } from "./nodes.ts";
import type { Step } from "./steps.ts";
import type { Happening } from "./steps.ts";

export interface Played {
  readonly happenings: readonly Happening[];
  /** The node states visited during the setup, in order, beginning with the starting states. */
  readonly visited: readonly number[];
  /** The final state of each node. */
  readonly states: readonly number[];
  /**
   * The invariant that a node violated during the setup, which stopped there. Null if there is
   * none.
   */
  readonly broken: Violation | null;
}

export function play(nodes: Nodes): Played {
  const { nodeIds, openings } = nodes.start;
  const states = nodeIds.map((nodeId) => nodes.first(nodeId));
  const visited = [...states];
  const happenings: Happening[] = [];
  const underWay: number[] = [];
  let broken: Violation | null = null;
  const take = (place: number, step: Step): void => {
    const transition = nodes.transition(states[place]!, step);
    happenings.push({ kind: "step", place, step, keep: false });
    states[place] = transition.to;
    visited.push(transition.to);
    underWay.push(...transition.sent);
    broken ??= transition.broken;
    const { pendingCount } = nodes.states[transition.to]!;
    if (broken === null && pendingCount > 0) take(place, { kind: "persisted" });
  };
  for (const { nodeId, step, among } of openings) {
    if (broken === null) take(nodeId - 1, step);
    for (let next = underWay.shift(); next !== undefined; next = underWay.shift()) {
      const { from, to } = nodes.messages[next]!;
      const arrives = among.includes(from) && among.includes(to);
      if (broken !== null) break;
      if (arrives) take(to - 1, { kind: "deliver", message: next });
      else happenings.push({ kind: "drop", message: next });
    }
  }
  return { happenings, visited, states, broken };
}
