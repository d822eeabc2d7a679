/** The computations of a challenge that need a simulator. The web UI calls them in its worker. */
import { createClusterForRun } from "@raftarium/sim-cluster";
import { demonstrate } from "../questions/demonstrate.ts";
import { rehearse } from "../rehearse.ts";
import type { RuleDecision } from "../rules/decision.ts";
import { RuleTracer } from "../rules/tracer.ts";
import { challengeSolutionOf, challengeStartOf, type Challenge } from "./challenge.ts";
import { CHALLENGES } from "./challenges.ts";
import { replayWithRule, withMissingRule } from "./counterfactual.ts";
import { GoalTracker } from "./goal-tracker.ts";
import type { Goal } from "./goals.ts";
import {
  SETTLE_US,
  describeMoves,
  learnerMovesOf,
  withoutLastMove,
  withoutLastStep,
} from "./moves.ts";
import { ObservedRun, type RunWithEndTime } from "./observed-run.ts";

export { trackGoal } from "./goal-tracker.ts";

function challengeNamed(name: string): Challenge {
  const found = CHALLENGES.find((each) => each.name === name);
  if (found === undefined) throw new Error(`expected the name of a challenge, got ${name}`);
  return found;
}

export function createReferee() {
  return {
    start: (name: string): RunWithEndTime => challengeStartOf(challengeNamed(name)),
    solution: (name: string): RunWithEndTime => challengeSolutionOf(challengeNamed(name)),
    /** Replays a run and returns how it reaches the goal after `fromUs`, or null. */
    checkGoal(end: RunWithEndTime, goal: Goal, fromUs: number) {
      const tracker = new GoalTracker(goal, fromUs);
      // Grading replays thousands of runs, so this keeps no view, and stops at the goal.
      const cluster = createClusterForRun(end.run, (observation) => tracker.take(observation));
      const isReached = (): boolean => tracker.reached !== null;
      for (const { atUs, action } of end.run.actions) {
        cluster.run(atUs, isReached);
        if (isReached()) break;
        cluster.act(action);
      }
      cluster.run(end.atUs, isReached);
      return tracker.reached;
    },
    /** Returns true if a run has used up the one election to which its goal is limited. */
    isPastLimit(end: RunWithEndTime, goal: Goal, fromUs: number): boolean {
      const tracker = new GoalTracker(goal, fromUs);
      new ObservedRun(end.run, tracker).replay(end);
      return tracker.isPastLimit;
    },
    /** Returns true if an exercise that starts at this moment would ask for what is already so. */
    isGoalMet(start: RunWithEndTime, goal: Goal): boolean {
      const tracker = new GoalTracker(goal, start.atUs);
      new ObservedRun(start.run, tracker).replay(start);
      return tracker.isMet;
    },
    demonstrate,
    rehearse,
    /** Returns the last decision of a run that broke a rule, or null if there is none. */
    lastViolation(end: RunWithEndTime): RuleDecision | null {
      const tracer = new RuleTracer();
      let last: RuleDecision | null = null;
      const take: RuleTracer["take"] = (observation) => {
        tracer.take(observation);
        last =
          tracer.decisions
            .splice(0)
            .findLast(({ effect, fromUs }) => effect === "violated" && fromUs <= end.atUs) ?? last;
      };
      // A decision shows in the node's reply, which may still be waiting for the disk.
      new ObservedRun(end.run, { take }).replay({ ...end, atUs: end.atUs + SETTLE_US });
      return last;
    },
    countMoves: (start: RunWithEndTime, end: RunWithEndTime) => learnerMovesOf(start, end).length,
    describeMoves,
    withoutLastMove,
    withoutLastStep,
    withMissingRule,
    replayWithRule,
  };
}

export type Referee = ReturnType<typeof createReferee>;
