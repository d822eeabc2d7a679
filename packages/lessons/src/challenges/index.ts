/**
 * The texts and the validation of challenges and exercises. The code that simulates them is a separate entry
 * point, `referee.ts`.
 */
export type { Challenge } from "./challenge.ts";
export type { Exercise } from "./read-exercise.ts";
export { CHALLENGES } from "./challenges.ts";
export { feasibilityOf } from "./feasibility.ts";
export type { GoalReached } from "./goal-tracker.ts";
export { formatGoal, GOALS, propertyBrokenBy, type Goal, type GoalKind } from "./goals.ts";
export type { DescribedMove } from "./moves.ts";
export type { RunWithEndTime } from "./observed-run.ts";
export {
  EXERCISE_LIMITS,
  readExercise,
  parseStartingLogs,
  CLUSTER_STARTED_US,
} from "./read-exercise.ts";
export { challengeViewOf, createStartingForm } from "./view.ts";
