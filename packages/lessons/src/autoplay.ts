/**
 * Implements lesson setup and 'Do it for me' by translating lesson actions into concrete operations
 * on the current cluster.
 */
import type { ClusterAction } from "@raftarium/faults";
import type { ClusterView } from "@raftarium/observer";
import { converged } from "./conditions/nodes.ts";
import { run, type LessonAction } from "./actions.ts";
import type { Lesson } from "./lesson.ts";
import { initialNames, type Names, type LessonContext } from "./names.ts";
import { beginLesson, stepsOf, type Progress } from "./progress.ts";

export type Move =
  | { readonly kind: "act"; readonly action: ClusterAction }
  | { readonly kind: "freeze" | "thaw" }
  /** Executes the next pending event if time is frozen; otherwise lets time pass. */
  | { readonly kind: "time" }
  /**
   * Rewinds to the start of the step, because the step can no longer complete from the current
   * state.
   */
  | { readonly kind: "back" };

/**
 * How long to wait for a lesson step to complete after the last action. The limit is in cluster
 * time, or in simulation steps if time is frozen.
 */
const WAIT_US_MAX = 4_000_000;
const WAIT_STEPS_MAX = 600;
const NEXT: ClusterAction = { kind: "step", step: { what: "next" } };

/**
 * Yields the autoplay moves that carry out a list of lesson actions. The caller must pass in the
 * cluster view after each move. Returns the final view and the bound names.
 * @param start the view at the start of the lesson step. Conditions consider all later events.
 */
function* movesOf(
  actions: readonly LessonAction[],
  first: LessonContext,
  start = first.view,
): Generator<Move, LessonContext, ClusterView> {
  let { view, names } = first;
  /**
   * Positions in `view.requests`: `writtenAt` is that of the latest write, and `afterAt` that of
   * the write after which the next one must be sent.
   */
  let [writtenAt, afterAt] = [-1, -1];
  for (const next of actions) {
    if (next.kind === "run") {
      afterAt = writtenAt;
      let found = next.until({ view, names, start });
      while (found === null) {
        view = yield { kind: "time" };
        found = next.until({ view, names, start });
      }
      names = { ...names, ...found };
    } else if ("action" in next) {
      const done = next.isDone?.({ view, names, start }) ?? null;
      const isWrite = next.kind === "put";
      const doneAt = isWrite ? requestPositionOf(done, view) : Infinity;
      if (isWrite) writtenAt = doneAt > afterAt ? doneAt : view.requests.size;
      if (done !== null && doneAt > afterAt) continue;
      view = yield { kind: "act", action: next.action({ view, names }) };
    } else view = yield next;
  }
  return { view, names };
}

function requestPositionOf(found: Names | null, view: ClusterView): number {
  const request = found?.["asked"];
  return request?.kind === "request" ? [...view.requests.keys()].indexOf(request.requestId) : -1;
}

/** Brings any cluster that has a leader into the lesson's initial state. */
export function* setUp(lesson: Lesson, first: ClusterView): Generator<Move, Progress, ClusterView> {
  return yield* begin(lesson, yield* arrange(lesson, first));
}

function* arrange(lesson: Lesson, first: ClusterView): Generator<Move, LessonContext, ClusterView> {
  const { view } = yield* movesOf([run(converged)], { view: first, names: {} });
  return yield* movesOf(lesson.setUp ?? [], { view, names: initialNames(view) });
}

/** Starts a lesson on a cluster that `arrangeFrozen` has prepared. */
export function* begin(lesson: Lesson, now: LessonContext): Generator<Move, Progress, ClusterView> {
  // Unfreeze time before recording the initial view, so that a rewind to that view freezes time
  // only if the lesson starts frozen.
  const begun = lesson.frozen === true ? now.view : yield { kind: "thaw" };
  return beginLesson(lesson, begun, { ...now.names, ...initialNames(begun) });
}

/**
 * Runs the first part of the lesson's `setUp` as plain cluster actions while time is frozen.
 * Returns the names that the setup bound, such as `leader`.
 */
export function* arrangeFrozen(
  lesson: Lesson,
  first: ClusterView,
): Generator<ClusterAction, Names, ClusterView> {
  const moves = arrange(lesson, first);
  let move = moves.next();
  while (move.done !== true) {
    const { value } = move;
    move = moves.next(yield value.kind === "act" ? value.action : NEXT);
  }
  return move.value.names;
}

/**
 * Implements 'Do it for me': yields autoplay moves until the current lesson step is complete,
 * skipping actions that the user has already performed.
 */
export function* doItForMe(
  progress: Progress,
  first: ClusterView,
): Generator<Move, void, ClusterView> {
  let view = first;
  while (!(yield* tryStep(progress, view))) {
    yield { kind: "back" };
    view = progress.start;
  }
}

/**
 * Tries to complete the current step. Returns false if the step does not complete within the
 * limits.
 */
function* tryStep(
  { lesson, at, start, names }: Progress,
  first: ClusterView,
): Generator<Move, boolean, ClusterView> {
  const { until, doIt = [] } = stepsOf(lesson)[at]!;
  let view = first;
  const isComplete = (): boolean => until({ view, start, names }) !== null;
  let [steps, waitedUs] = [0, 0];
  const moves = movesOf(doIt, { view, names }, start);
  let move = moves.next();
  while (!isComplete()) {
    const next: Move = move.done === true ? { kind: "time" } : move.value;
    const before = view;
    view = yield next;
    if (next.kind !== "time") [steps, waitedUs] = [0, 0];
    else if (view.frozen) steps += 1;
    else waitedUs += (view.timeUs - before.timeUs) * view.speed;
    if (steps > WAIT_STEPS_MAX || waitedUs > WAIT_US_MAX) return false;
    if (move.done !== true) move = moves.next(view);
  }
  return true;
}
