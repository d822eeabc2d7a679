/**
 * Tracks a user's progress through a lesson as an immutable value. `updateProgress` takes each new
 * view and returns the same object if nothing changed.
 */
import type { ClusterView } from "@raftarium/observer";
import type { ConditionContext } from "./condition.ts";
import { requestsOfStep } from "./conditions/requests.ts";
import type { Lesson, LessonStep } from "./lesson.ts";
import type { NameBindings } from "./names.ts";
import {
  findBlockingObstacle,
  requestMistakeOf,
  strayWriteObstacle,
  timeoutObstacle,
  type Obstacle,
} from "./obstacles.ts";
import type { PredictionAnswer } from "./prediction.ts";
import { writesReceivedBy, type SketchDelivery } from "./sketch.ts";
import type { UiControl, Task, TaskContext } from "./task.ts";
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
}

/** The start of a period in which the user only had to wait, at a constant speed. */
interface Waiting {
  readonly taskIndex: number;
  /** The speed, or 0 while time is frozen. */
  readonly speed: number;
  readonly timeUs: number;
  readonly messageCount: number;
}

/** The state of the first incomplete step. */
export interface StepAttempt {
  /** For each task, the names that it bound, or null if it is not done. */
  readonly tasks: readonly (NameBindings | null)[];
  readonly earlyRequestIds: readonly string[];
  /**
   * The id of the last request before the step was shown. That request is not reported as a
   * mistake.
   */
  readonly priorRequestId?: string;
  /** The names that the step's `meanwhile` condition has bound. */
  readonly transientNames: NameBindings;
  readonly deliveries: readonly SketchDelivery[];
  readonly obstacle: Obstacle | null;
  /** The control that the next task needs. */
  readonly control: UiControl | null;
  readonly waiting: Waiting | null;
  /** The `trafficOf` the moment at which the previous step froze time. Omitted once this one is shown. */
  readonly frozenTraffic?: number;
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
  /** By step, the answer that the user predicted, or null if the user skipped it. */
  readonly choices: Readonly<Record<number, PredictionAnswer | null>>;
}

export const NEW_STEP_ATTEMPT: StepAttempt = {
  tasks: [],
  earlyRequestIds: [],
  transientNames: {},
  deliveries: [],
  obstacle: null,
  control: null,
  waiting: null,
};

/**
 * A step is overdue once both the cluster time and the wall-clock limit have passed, or after the
 * given number of messages while time is frozen. The longest legitimate wait is an election
 * followed by the expiry of a lease.
 */
const WAIT_CLUSTER_US_MAX = 4_000_000;
const WAIT_WALL_US_MAX = 15_000_000;
const WAIT_MESSAGES_MAX = 500;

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

/** Returns the index of the first task that is not done, or -1 if all are done. */
function nextTaskIndex({ tasks }: LessonStep, done: StepAttempt["tasks"]): number {
  return tasks.findIndex((_, index) => (done[index] ?? null) === null);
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

/** Evaluates the step's tasks. The returned context has the names that they bind. */
function checkTasks(
  { names, start, attempt }: LessonProgress,
  step: LessonStep,
  view: ClusterView,
): { readonly done: StepAttempt["tasks"]; readonly context: TaskContext } {
  const { earlyRequestIds, deliveries } = attempt;
  let context: TaskContext = { view, start, names, earlyRequestIds, deliveries };
  let isReady = true;
  const done = step.tasks.map((task, index) => {
    if (!isReady && task.request !== undefined) {
      const ids = new Set([...context.earlyRequestIds, ...task.request.finishedIds(context)]);
      context = { ...context, earlyRequestIds: [...ids] };
    }
    const latched = task.isLatched === true ? (attempt.tasks[index] ?? null) : null;
    const found = latched ?? (task.isOrdered === true && !isReady ? null : task.isDone(context));
    if (found !== null) context = { ...context, names: { ...context.names, ...found } };
    else if (task.isOptional !== true) isReady = false;
    return found;
  });
  return { done, context };
}

function waitingOf(before: Waiting | null, taskIndex: number, view: ClusterView): Waiting {
  const speed = view.frozen ? 0 : view.speed;
  if (before?.taskIndex === taskIndex && before.speed === speed) return before;
  return { taskIndex, speed, timeUs: view.timeUs, messageCount: messageCountOf(view) };
}

function messageCountOf(view: ClusterView): number {
  return view.receivedCount + view.droppedCount;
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

function isOverdue({ speed, timeUs, messageCount }: Waiting, view: ClusterView): boolean {
  if (speed === 0) return messageCountOf(view) - messageCount > WAIT_MESSAGES_MAX;
  const waitedUs = view.timeUs - timeUs;
  return waitedUs > WAIT_WALL_US_MAX && waitedUs * speed > WAIT_CLUSTER_US_MAX;
}

export function updateProgress(progress: LessonProgress, view: ClusterView): LessonProgress {
  if (isStepComplete(progress)) return noteFreeze(progress, view);
  const step = currentStepOf(progress);
  const { done, context } = checkTasks(progress, step, view);
  const transientNames = { ...step.meanwhile?.(context), ...progress.attempt.transientNames };
  const open = step.tasks.filter((_, index) => done[index] === null);
  const mistake = requestMistakeOf(step, open, context);
  const closed = step.tasks.filter((task) => !open.includes(task));
  const blocker =
    findBlockingObstacle(step, open, context) ??
    (progress.lesson.needsExactWrites === true
      ? strayWriteObstacle(closed, mistake, context)
      : null);
  const isReady = blocker === null && open.every(({ isOptional }) => isOptional === true);
  const found = isReady ? (step.until === undefined ? {} : step.until(context)) : null;
  if (found !== null) {
    const names = { ...context.names, ...transientNames, ...found };
    return noteFreeze(completeStep(progress, { ...context, names }), view);
  }
  const [next] = open;
  const isWaiting = next?.moves === undefined;
  const waiting = isWaiting
    ? waitingOf(progress.attempt.waiting, nextTaskIndex(step, done), view)
    : null;
  const latestId = requestsOfStep(context).at(-1)?.requestId ?? "";
  const { priorRequestId = latestId } = progress.attempt;
  const isMistake = mistake !== null && latestId !== priorRequestId;
  const obstacle =
    blocker ??
    (isMistake ? { text: `${mistake.reason} ${mistake.advice}`, wayOut: null } : null) ??
    (waiting !== null && isOverdue(waiting, view) ? timeoutObstacle(view) : null);
  const control = (obstacle?.wayOut ?? null) === null ? (next?.control(context) ?? null) : null;
  const { earlyRequestIds } = context;
  const attempt = {
    tasks: done,
    earlyRequestIds,
    priorRequestId,
    transientNames,
    deliveries: progress.attempt.deliveries,
    obstacle,
    control,
    waiting,
  };
  const isSame = JSON.stringify(attempt) === JSON.stringify(progress.attempt);
  return isSame ? progress : { ...progress, attempt };
}

function completeStep(progress: LessonProgress, context: ConditionContext): LessonProgress {
  const { view } = context;
  const { text, names } = outcomeOf(currentStepOf(progress), context);
  const pieces = fillTemplate(text, names, view);
  const { deliveries } = progress.attempt;
  const result = { text: stepTextOf(progress), pieces, view, names, deliveries };
  const results = [...progress.results, result];
  return { ...progress, names, start: view, results, attempt: NEW_STEP_ATTEMPT };
}

/** Returns the result text of a completed step, and all names that are bound at that point. */
function outcomeOf(
  { result, title }: LessonStep,
  context: ConditionContext,
): { text: string; names: NameBindings } {
  if (typeof result === "string") return { text: result, names: context.names };
  for (const { when, text } of result) {
    const found = when(context);
    if (found !== null) return { text, names: { ...context.names, ...found } };
  }
  throw new Error(
    `cannot choose the result text of '${title}': expected a matching outcome, found none`,
  );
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

/** Returns true if the current step is a question that needs a rewind before it can begin. */
export function needsRewind(progress: LessonProgress): boolean {
  const { at, lesson } = progress;
  const isQuestion = at === lesson.steps.length && !isStepComplete(progress);
  return isQuestion && lesson.question.from !== undefined;
}

/** Returns true if the current step is about to begin at a frozen moment, which time has left since. */
export function hasRunOn(progress: LessonProgress, view: ClusterView): boolean {
  const { frozenTraffic } = progress.attempt;
  if (frozenTraffic === undefined || isStepComplete(progress)) return false;
  return !view.frozen || trafficOf(view) !== frozenTraffic;
}

/** Returns the number of steps that lead to the cluster state in which the current step starts. */
export function stepsBefore({ lesson, at }: LessonProgress): number {
  return at === lesson.steps.length ? (lesson.question.from ?? at) : at;
}

/**
 * Returns the progress at the start of the current step. The caller must rewind the cluster to its
 * `start`. If the step was already impossible then, returns to the start of an earlier step.
 */
export function restartStep(progress: LessonProgress): LessonProgress {
  const { lesson, at, begun, results } = progress;
  const count = stepsBefore(progress);
  const view = results[count - 1]?.view ?? begun;
  // A step with `freezes` stops time just after its final view, so that view is not yet marked as
  // frozen.
  const start = lesson.steps[count - 1]?.freezes === true ? { ...view, frozen: true } : view;
  const restarted: LessonProgress = {
    ...progress,
    start,
    names: results[at - 1]?.names ?? progress.names,
    results: results.slice(0, at),
    attempt: NEW_STEP_ATTEMPT,
  };
  const isImpossible = updateProgress(restarted, start).attempt.obstacle?.wayOut === "restart";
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

export function checklistOf(progress: LessonProgress): readonly ChecklistItem[] {
  const { names, start, attempt } = progress;
  return currentStepOf(progress).tasks.map(({ text, button }, index) => ({
    button,
    text: fillTemplate(text, names, start),
    isDone: isStepComplete(progress) || (attempt.tasks[index] ?? null) !== null,
  }));
}

/** Returns the obstacle that blocks the current step, or null if there is none. */
export function obstacleOf(
  progress: LessonProgress,
): { readonly text: readonly LessonSpan[]; readonly wayOut: Obstacle["wayOut"] } | null {
  const { obstacle } = progress.attempt;
  if (obstacle === null || isStepComplete(progress)) return null;
  return { ...obstacle, text: fillTemplate(obstacle.text, progress.names, progress.start) };
}
