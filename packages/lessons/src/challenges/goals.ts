/** The goals that a challenge or an exercise can have. */

export const GOALS = {
  "two-leaders": { text: "Elect two leaders in the same term.", isViolation: true },
  "lose-write": {
    text: "Lose an acknowledged write: elect a leader whose log lacks it.",
    isViolation: true,
  },
  "lose-commit": {
    text: "Lose a committed entry: elect a leader whose log lacks it.",
    isViolation: true,
  },
  diverge: {
    text: "Make two nodes commit different entries at the same index.",
    isViolation: true,
  },
  "stale-read": {
    text: "Make a linearizable read return a value that an acknowledged write has replaced.",
    isViolation: true,
  },
  "repeat-write": {
    text: "Make an old write come back and overwrite a newer value.",
    isViolation: true,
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
