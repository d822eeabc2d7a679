/** Implements 'Do it for me', which performs the tasks that the user has not done yet. */
import type { ClusterView } from "@raftarium/observer";
import { stallAdviceOf } from "./obstacles.ts";
import { isStepComplete, nextTaskOf, type LessonProgress } from "./progress.ts";
import { act, type LessonMove } from "./task.ts";

/**
 * One thing that 'Do it for me' does: a move on the cluster, a restart of the current lesson step,
 * or an advance to the next step.
 */
export type AutoplayMove = LessonMove | { readonly kind: "restart" } | { readonly kind: "next" };

/** Returns the current cluster view, and the lesson's progress updated with that view. */
type Current = () => { readonly progress: LessonProgress; readonly view: ClusterView };

const RESTARTS_MAX = 3;
/** The number of waiting moves after which an action is considered to have had no effect. */
const IDLE_MOVES_MAX = 300;

/**
 * Yields moves until the current step is complete. It removes obstacles first, and restarts the
 * step if it cannot. Throws if the step still does not complete.
 */
export function* autoplayStep(current: Current): Generator<AutoplayMove, void> {
  const { at } = current().progress;
  let restarts = 0;
  while (current().progress.results.length <= at) {
    // A restart may have returned to an earlier step.
    if (isStepComplete(current().progress)) yield { kind: "next" };
    else if (!(yield* advance(current))) {
      restarts += 1;
      if (restarts > RESTARTS_MAX) {
        throw new Error(`This step did not complete. ${stallAdviceOf(current().view)}`);
      }
      yield { kind: "restart" };
    }
  }
}

/** Applies a fix, performs a task or lets time pass. Returns false if the step needs a restart. */
function* advance(current: Current): Generator<LessonMove, boolean> {
  const { progress, view } = current();
  const { obstacle } = progress.attempt;
  if (obstacle?.wayOut === "restart") return false;
  if (obstacle !== null && obstacle.wayOut !== null) {
    yield* obstacle.wayOut.actions.map(act);
    return yield* repeatWhile(
      "idle",
      () => current().progress.attempt.obstacle?.text === obstacle.text,
    );
  }
  if (progress.attempt.eventNames !== undefined) {
    yield { kind: "freeze" };
    return true;
  }
  const task = nextTaskOf(progress);
  if (task?.moves === undefined) {
    yield { kind: "time" };
    return true;
  }
  yield* task.moves({ view, names: progress.names, deliveries: progress.attempt.deliveries });
  return yield* repeatWhile(task.needsTime === true && view.frozen ? "time" : "idle", () => {
    const now = current().progress;
    return nextTaskOf(now) === task && (now.attempt.obstacle?.wayOut ?? null) === null;
  });
}

function* repeatWhile(
  kind: "idle" | "time",
  isPending: () => boolean,
): Generator<LessonMove, boolean> {
  for (let count = 0; count < IDLE_MOVES_MAX && isPending(); count += 1) yield { kind };
  return !isPending();
}
