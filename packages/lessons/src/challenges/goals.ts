/** The goals that a challenge or an exercise can have. */

export const GOALS = {
  "two-leaders": {
    text: "Elect two leaders in the same term.",
    isViolation: true,
    breaks: "Election Safety",
  },
  "lose-write": {
    text: "Lose an acknowledged write: elect a leader whose log lacks it.",
    isViolation: true,
    breaks: "Leader Completeness",
  },
  "lose-commit": {
    text: "Lose a committed entry: elect a leader whose log lacks it.",
    isViolation: true,
    breaks: "Leader Completeness",
  },
  diverge: {
    text: "Make two nodes commit different entries at the same index.",
    isViolation: true,
    breaks: "State Machine Safety",
  },
  "stale-read": {
    text: "Make a linearizable read return a value that an acknowledged write has replaced.",
    isViolation: true,
    breaks: "linearizability",
  },
  "repeat-write": {
    text: "Make an old write come back and overwrite a newer value.",
    isViolation: true,
    breaks: "linearizability",
  },
  elect: { text: "Make node N the leader.", isViolation: false },
  "commit-write": { text: "Get a write acknowledged.", isViolation: false },
  converge: { text: "Make all logs identical and committed.", isViolation: false },
  "overwrite-majority": {
    text: "Overwrite an entry that was on a majority of the nodes.",
    isViolation: false,
  },
  "produce-logs": { text: "Produce these logs.", isViolation: false },
} as const;

export type GoalKind = keyof typeof GOALS;

export type Goal = Readonly<
  | { kind: Exclude<GoalKind, "elect" | "produce-logs"> }
  | { kind: "elect"; nodeId: number }
  /** `logs` has one line for each node, with the terms of its entries, or `-` if it has none. */
  | { kind: "produce-logs"; logs: string }
> & {
  /** If true, the goal counts only until a second leader is elected. */
  readonly isNextElection?: boolean;
};

export function formatGoal(goal: Goal): string {
  const text =
    goal.kind === "elect" ? `Make node ${goal.nodeId} the leader.` : GOALS[goal.kind].text;
  return goal.isNextElection === true ? `${text} Only the next leader to be elected counts.` : text;
}

/** Returns the name of the property that reaching the goal violates, if there is one. */
export function propertyBrokenBy({ kind }: Goal): string | undefined {
  const goal = GOALS[kind];
  return goal.isViolation ? goal.breaks : undefined;
}
