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
} as const;

export type GoalKind = keyof typeof GOALS;

export type Goal =
  | { readonly kind: Exclude<GoalKind, "elect"> }
  | { readonly kind: "elect"; readonly nodeId: number };

export function formatGoal(goal: Goal): string {
  return goal.kind === "elect" ? `Make node ${goal.nodeId} the leader.` : GOALS[goal.kind].text;
}

/** Returns the name of the property that reaching the goal violates, if there is one. */
export function propertyBrokenBy({ kind }: Goal): string | undefined {
  const goal = GOALS[kind];
  return goal.isViolation ? goal.breaks : undefined;
}
