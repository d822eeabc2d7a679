/**
 * Tracks a user's progress through a lesson as an immutable value. `updateProgress` takes each new
 * view and returns the same object if nothing changed.
 */
import type { ClusterView } from "@raftarium/observer";
import type { Lesson, LessonStep } from "./lesson.ts";
import type { NameBindings } from "./names.ts";
import type { Obstacle } from "./obstacles.ts";
import type { PredictionAnswer } from "./prediction.ts";
import { writesReceivedBy, type SketchDelivery } from "./sketch.ts";
import {
  NEW_STEP_ATTEMPT,
  checkStep,
  messageCountOf,
  nextTaskIndex,
  type StepAttempt,
} from "./step-check.ts";
import type { Task } from "./task.ts";
import { fillTemplate, type LessonSpan } from "./template.ts";

/** The record of a completed step. */
export interface StepResult {
  /** The explanation that was shown before the step completed. */
  readonly text: readonly LessonSpan[];
  /** The result text. */
  readonly pieces: readonly LessonSpan[];
  readonly view: ClusterView;
  /** The names that were bound when the step completed. */
  readonly names: NameBindings;
  /** The deliveries of writes that completed the step's two-replica model (`sketch.ts`). */
  readonly deliveries?: readonly SketchDelivery[];
  /** The indexes of the tasks that the user left out. */
  readonly skippedTasks?: readonly number[];
  readonly neededTasks?: StepAttempt["neededTasks"];
  /** True if the user continued past an obstacle, which `pieces` then explains. */
  readonly skipped?: true;
}

export interface LessonProgress {
  readonly lesson: Lesson;
  /** The zero-based index of the current step. The question follows the last step. */
  readonly at: number;
  readonly names: NameBindings;
  /** The view at the start of the lesson. */
  readonly begun: ClusterView;
  /** The view at the start of the first incomplete step. */
  readonly start: ClusterView;
  /** The results of the completed steps, in order. */
  readonly results: readonly StepResult[];
  readonly attempt: StepAttempt;
  /** The obstacles that have forced a restart since the last completed step. */
  readonly setbacks?: readonly string[];
  /** By step, the answer that the user predicted, or null if the user skipped it. */
  readonly choices: Readonly<Record<number, PredictionAnswer | null>>;
}

export function beginLesson(
  lesson: Lesson,
  view: ClusterView,
  names: NameBindings,
): LessonProgress {
  return {
    lesson,
    at: 0,
    names,
    begun: view,
    start: view,
    results: [],
    attempt: NEW_STEP_ATTEMPT,
    choices: {},
  };
}

export function stepsOf({ steps, question }: Lesson): readonly LessonStep[] {
  return [...steps, question];
}

export function currentStepOf({ lesson, at }: LessonProgress): LessonStep {
  return stepsOf(lesson)[at]!;
}

/** Returns true if the current step is complete. */
export function isStepComplete({ at, results }: LessonProgress): boolean {
  return at < results.length;
}

/** Returns the task that the user should perform next, if there is one. */
export function nextTaskOf(progress: LessonProgress): Task | undefined {
  const step = currentStepOf(progress);
  if (isStepComplete(progress)) return undefined;
  return step.tasks[nextTaskIndex(step, progress.attempt.tasks)];
}

/**
 * Returns true if Unfreeze must step through the next task, because the step has to end at an exact
 * event. A running cluster would freeze again too late, and complete the following step too.
 */
export function needsFastForward(progress: LessonProgress): boolean {
  const { control } = progress.attempt;
  const isStepping = control?.kind === "button" && control.name === "Step";
  return isStepping && !isStepComplete(progress) && currentStepOf(progress).freezes === true;
}

/** Returns a number that grows whenever a message is sent, received or dropped. */
function trafficOf(view: ClusterView): number {
  const inFlight = [...view.messages.values()].filter(({ end }) => end === null);
  return 2 * messageCountOf(view) + inFlight.length;
}

/**
 * Records the moment at which the last completed step has frozen time. Timestamps cannot identify it,
 * because they advance in frozen time too.
 */
function noteFreeze(progress: LessonProgress, view: ClusterView): LessonProgress {
  const { at, results, attempt } = progress;
  const isNew = at === results.length - 1 && attempt === NEW_STEP_ATTEMPT;
  if (!isNew || !view.frozen || currentStepOf(progress).freezes !== true) return progress;
  return { ...progress, attempt: { ...attempt, frozenTraffic: trafficOf(view) } };
}

export function updateProgress(progress: LessonProgress, view: ClusterView): LessonProgress {
  if (isStepComplete(progress)) return noteFreeze(progress, view);
  const checked = checkStep(currentStepOf(progress), progress, view);
  if (checked.kind === "open") {
    const { attempt } = checked;
    return attempt === progress.attempt ? progress : { ...progress, attempt };
  }
  const { text, names, skippedTasks, neededTasks } = checked;
  const pieces = fillTemplate(text, names, view);
  return noteFreeze(endStep(progress, { pieces, view, names, skippedTasks, neededTasks }), view);
}

function endStep(progress: LessonProgress, end: Omit<StepResult, "text">): LessonProgress {
  const { deliveries, neededTasks } = progress.attempt;
  const result = { text: stepTextOf(progress), deliveries, neededTasks, ...end };
  const results = [...progress.results, result];
  return {
    ...progress,
    names: end.names,
    start: end.view,
    results,
    attempt: NEW_STEP_ATTEMPT,
    setbacks: [],
  };
}

/**
 * Ends a step that needs a restart without its result, and records the obstacle in its place. Real
 * processes offer this, because they cannot be rewound.
 */
export function skipStep(progress: LessonProgress, view: ClusterView): LessonProgress {
  const obstacle = obstacleOf(progress);
  if (obstacle?.wayOut !== "restart") return progress;
  const { attempt } = progress;
  const skippedTasks = attempt.tasks.flatMap((done, index) => (done === null ? [index] : []));
  const names = attempt.obstacle?.names ?? progress.names;
  return endStep(progress, { pieces: obstacle.text, view, names, skippedTasks, skipped: true });
}

/** Delivers a write in the current step's sketch. Does nothing if the replica already has it. */
export function deliverInSketch(
  progress: LessonProgress,
  delivery: SketchDelivery,
): LessonProgress {
  const { attempt } = progress;
  const isKnown = writesReceivedBy(delivery.replica, attempt.deliveries).includes(delivery.value);
  if (isKnown || isStepComplete(progress)) return progress;
  return { ...progress, attempt: { ...attempt, deliveries: [...attempt.deliveries, delivery] } };
}

/** Moves to the next step. Does nothing if the current step is incomplete or is the last one. */
export function nextStep(progress: LessonProgress): LessonProgress {
  const isLast = progress.at >= progress.lesson.steps.length;
  return isLast || !isStepComplete(progress) ? progress : { ...progress, at: progress.at + 1 };
}

/** Shows the previous step again, without undoing anything in the cluster. */
export function previousStep(progress: LessonProgress): LessonProgress {
  return progress.at === 0 ? progress : { ...progress, at: progress.at - 1 };
}

/**
 * Returns true if the current step cannot begin in the present state: it is a question that branches
 * off earlier, or the previous step was skipped, and so did not leave the state that this one describes.
 */
export function needsRewind(progress: LessonProgress): boolean {
  const { at, lesson, results } = progress;
  if (isStepComplete(progress)) return false;
  if (results[at - 1]?.skipped !== undefined) return true;
  return at === lesson.steps.length && lesson.question.from !== undefined;
}

/** Returns true if the current step froze time at its result, and `view` shows a later moment. */
export function isPastResult(progress: LessonProgress, view: ClusterView): boolean {
  const result = progress.results[progress.at];
  if (result === undefined || currentStepOf(progress).freezes !== true) return false;
  if (result.skipped !== undefined || view.timeUs <= result.view.timeUs) return false;
  // Real processes still receive the messages that had passed their gates when time froze.
  const unheld = [...result.view.messages.values()].filter(
    ({ end, held }) => end === null && !held,
  );
  return !view.frozen || view.receivedCount > result.view.receivedCount + unheld.length;
}

/**
 * Returns true if the current step is about to begin at a frozen moment, which time has left since.
 * @param isReal true for real processes, which still send an event's messages after time has frozen.
 */
export function hasRunOn(progress: LessonProgress, view: ClusterView, isReal = false): boolean {
  const { frozenTraffic } = progress.attempt;
  if (frozenTraffic === undefined || isStepComplete(progress)) return false;
  if (isReal) return isPastResult(previousStep(progress), view);
  return !view.frozen || trafficOf(view) !== frozenTraffic;
}

/** Returns the number of steps that lead to the cluster state in which the current step starts. */
export function stepsBefore({ lesson, at }: LessonProgress): number {
  return at === lesson.steps.length ? (lesson.question.from ?? at) : at;
}

/** Returns the view in which the current step starts, even if that step is complete. */
export function stepStartOf(progress: LessonProgress): ClusterView {
  return progress.results[stepsBefore(progress) - 1]?.view ?? progress.begun;
}

/** An obstacle that recurs this often probably has its cause in an earlier step. */
const SAME_SETBACKS_MAX = 3;

/**
 * Returns the progress at the start of the current step. The caller must rewind the cluster to its
 * `start`. If the step was already impossible then, or keeps failing alike, returns to the start of an earlier step.
 */
export function restartStep(progress: LessonProgress): LessonProgress {
  const { at, results } = progress;
  const [count, start] = [stepsBefore(progress), stepStartOf(progress)];
  const setback =
    obstacleOf(progress)?.wayOut === "restart" ? progress.attempt.obstacle?.text : undefined;
  const setbacks = [...(progress.setbacks ?? []), ...(setback === undefined ? [] : [setback])];
  const restarted: LessonProgress = {
    ...progress,
    setbacks,
    start,
    names: results[at - 1]?.names ?? progress.names,
    results: results.slice(0, at),
    attempt: NEW_STEP_ATTEMPT,
  };
  // The state and the names after a skipped step say nothing about those after its replay.
  if (restarted.results.some(({ skipped }) => skipped !== undefined)) return restarted;
  const isImpossible =
    setbacks.filter((text) => text === setback).length >= SAME_SETBACKS_MAX ||
    updateProgress(restarted, start).attempt.obstacle?.wayOut === "restart";
  return isImpossible && count > 0 ? restartStep({ ...restarted, at: count - 1 }) : restarted;
}

/** Returns the explanation of the current step, filled in with the values from its start. */
export function stepTextOf(progress: LessonProgress): readonly LessonSpan[] {
  const { results, at } = progress;
  return (
    results[at]?.text ?? fillTemplate(currentStepOf(progress).text, progress.names, progress.start)
  );
}

export interface ChecklistItem {
  readonly text: readonly LessonSpan[];
  readonly isDone: boolean;
  /** The label of the task's own button, if it has one. */
  readonly button: string | undefined;
}

/** Omits an optional task that is done without any action, such as Unfreeze while time has always run. */
export function checklistOf(progress: LessonProgress): readonly ChecklistItem[] {
  const { names, start, attempt, results, at } = progress;
  const { skippedTasks = [] } = results[at] ?? {};
  const { neededTasks } = results[at] ?? attempt;
  return currentStepOf(progress).tasks.flatMap(({ text, button, isOptional }, index) => {
    const isDone = isStepComplete(progress)
      ? !skippedTasks.includes(index)
      : (attempt.tasks[index] ?? null) !== null;
    if (isDone && isOptional === true && neededTasks?.includes(index) === false) return [];
    return { button, text: fillTemplate(text, names, start), isDone };
  });
}

/** Returns the obstacle that blocks the current step, or null if there is none. */
export function obstacleOf(
  progress: LessonProgress,
): { readonly text: readonly LessonSpan[]; readonly wayOut: Obstacle["wayOut"] } | null {
  const { obstacle } = progress.attempt;
  if (obstacle === null || isStepComplete(progress)) return null;
  const { text, wayOut, names = progress.names } = obstacle;
  return { text: fillTemplate(text, names, progress.start), wayOut };
}
