/** Checks one lesson step against a cluster view: its tasks, its obstacles and the facts of its result. */
import type { ClusterView } from "@raftarium/observer";
import type { ConditionContext } from "./condition.ts";
import { requestsOfStep } from "./conditions/requests.ts";
import type { Lesson, LessonStep, StepFact } from "./lesson.ts";
import type { NameBindings } from "./names.ts";
import {
  findBlockingObstacle,
  requestMistakeOf,
  strayWriteObstacle,
  timeoutObstacle,
  type Obstacle,
} from "./obstacles.ts";
import type { SketchDelivery } from "./sketch.ts";
import type { UiControl, Task, TaskContext } from "./task.ts";

/** The start of a period in which the user only had to wait, at a constant speed. */
interface Waiting {
  readonly taskIndex: number;
  /** The speed, or 0 while time is frozen. */
  readonly speed: number;
  readonly timeUs: number;
  readonly virtualUs: number | undefined;
  readonly messageCount: number;
}

/** The state of the first incomplete step. */
export interface StepAttempt {
  /** For each task, the names that it bound, or null if it is not done. */
  readonly tasks: readonly (NameBindings | null)[];
  /** The indexes of the optional tasks whose condition has been false, so that they needed an action. */
  readonly neededTasks?: readonly number[];
  readonly earlyRequestIds: readonly string[];
  /**
   * The id of the last request before the step was shown. That request is not reported as a
   * mistake.
   */
  readonly priorRequestId?: string;
  /** The names that the step's `meanwhile` condition has bound. */
  readonly transientNames: NameBindings;
  /**
   * The names at the event of a step with `freezes`, if time was running then. Time must now freeze,
   * and the result is checked against the frozen cluster.
   */
  readonly eventNames?: NameBindings;
  readonly deliveries: readonly SketchDelivery[];
  readonly obstacle: Obstacle | null;
  /** The control that the next task needs. */
  readonly control: UiControl | null;
  readonly waiting: Waiting | null;
  /** The `trafficOf` the moment at which the previous step froze time. Omitted once this one is shown. */
  readonly frozenTraffic?: number;
}

/** The part of a lesson's progress on which the check of its current step depends. */
export interface StepState {
  readonly lesson: Lesson;
  readonly names: NameBindings;
  readonly start: ClusterView;
  readonly attempt: StepAttempt;
}

/** A step's new attempt, which is the same object if nothing changed, or else its result. */
export type StepCheck = Readonly<
  | { kind: "open"; attempt: StepAttempt }
  | {
      kind: "complete";
      text: string;
      names: NameBindings;
      skippedTasks: readonly number[];
      neededTasks: readonly number[];
    }
>;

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

/** Returns the index of the first task that is not done, or -1 if all are done. */
export function nextTaskIndex({ tasks }: LessonStep, done: StepAttempt["tasks"]): number {
  return tasks.findIndex((_, index) => (done[index] ?? null) === null);
}

/** Evaluates the step's tasks. The returned context has the names that they bind. */
function checkTasks(
  { names, start, attempt }: StepState,
  step: LessonStep,
  view: ClusterView,
): {
  readonly done: StepAttempt["tasks"];
  readonly neededTasks: readonly number[];
  readonly context: TaskContext;
} {
  const { earlyRequestIds, deliveries } = attempt;
  const neededTasks = new Set(attempt.neededTasks);
  // From the step's event on, the lesson freezes time, which is no action of the user.
  const isAtEvent = attempt.eventNames !== undefined || attempt.obstacle?.names !== undefined;
  const known = { ...names, ...attempt.transientNames };
  let context: TaskContext = { view, start, names: known, earlyRequestIds, deliveries };
  let isReady = true;
  const done = step.tasks.map((task, index) => {
    if (!isReady && task.request !== undefined) {
      const ids = new Set([...context.earlyRequestIds, ...task.request.finishedIds(context)]);
      context = { ...context, earlyRequestIds: [...ids] };
    }
    const latched = task.isLatched === true ? (attempt.tasks[index] ?? null) : null;
    let found = latched ?? (task.isOrdered === true && !isReady ? null : task.isDone(context));
    if (task.isOptional === true && isAtEvent) found = attempt.tasks[index] ?? null;
    else if (task.isOptional === true && task.isDone(context) === null) neededTasks.add(index);
    if (found !== null) context = { ...context, names: { ...context.names, ...found } };
    else if (task.isOptional !== true) isReady = false;
    return found;
  });
  return { done, neededTasks: [...neededTasks], context };
}

function waitingOf(before: Waiting | null, taskIndex: number, view: ClusterView): Waiting {
  const speed = view.frozen ? 0 : view.speed;
  if (before?.taskIndex === taskIndex && before.speed === speed) return before;
  return {
    taskIndex,
    speed,
    timeUs: view.timeUs,
    virtualUs: view.virtualUs,
    messageCount: messageCountOf(view),
  };
}

export function messageCountOf(view: ClusterView): number {
  return view.receivedCount + view.droppedCount;
}

function isOverdue(
  { speed, timeUs, virtualUs, messageCount }: Waiting,
  view: ClusterView,
): boolean {
  if (speed === 0) return messageCountOf(view) - messageCount > WAIT_MESSAGES_MAX;
  const waitedUs = view.timeUs - timeUs;
  // On a slow host, a simulation falls behind its speed.
  const clusterUs = virtualUs === undefined ? waitedUs * speed : view.virtualUs! - virtualUs;
  return waitedUs > WAIT_WALL_US_MAX && clusterUs > WAIT_CLUSTER_US_MAX;
}

/** Returns the obstacle that blocks the step. One that needs a restart stays until the restart. */
function blockerOf(
  step: LessonStep,
  { lesson, attempt }: StepState,
  open: readonly Task[],
  context: TaskContext,
): Obstacle | null {
  if (attempt.obstacle?.isFinal === true) return attempt.obstacle;
  const found =
    findBlockingObstacle(step, open, context) ??
    (lesson.needsExactWrites === true ? strayWriteObstacle(step, open, context) : null);
  return found?.wayOut === "restart" ? { ...found, isFinal: true } : found;
}

/** Selects the result of a step that has reached its event, and lists the facts that it states. */
function outcomeOf(
  { result, title, facts = [] }: LessonStep,
  context: ConditionContext,
): { text: string; names: NameBindings; facts: readonly StepFact[] } {
  if (typeof result === "string") return { text: result, names: context.names, facts };
  for (const { when, text, facts: own = [] } of result) {
    const found = when(context);
    if (found !== null)
      return { text, names: { ...context.names, ...found }, facts: [...facts, ...own] };
  }
  throw new Error(
    `cannot choose the result text of '${title}': expected a matching outcome, found none`,
  );
}

const FROZEN_TOO_LATE = "Time ran past the event of this step before it was frozen.";

/** Returns the result of a step at its event, or the obstacle that a false fact puts in its place. */
function checkResult(
  step: LessonStep,
  context: ConditionContext,
): { text: string; names: NameBindings } | Obstacle {
  const { text, names, facts } = outcomeOf(step, context);
  const untrue = facts.find(({ condition }) => condition({ ...context, names }) === null);
  return untrue === undefined
    ? { text, names }
    : { text: untrue.text, wayOut: "restart", isFinal: true, names };
}

export function checkStep(step: LessonStep, state: StepState, view: ClusterView): StepCheck {
  const before = state.attempt;
  const { done, neededTasks, context } = checkTasks(state, step, view);
  const transientNames = { ...step.meanwhile?.(context), ...before.transientNames };
  const open = step.tasks.filter((_, index) => done[index] === null);
  let blocker = blockerOf(step, state, open, context);
  const isReady = blocker === null && open.every(({ isOptional }) => isOptional === true);
  const found = isReady ? (step.until === undefined ? {} : step.until(context)) : null;
  let { eventNames } = before;
  const names = found && { ...context.names, ...transientNames, ...found };
  if (names !== null && step.freezes === true && !view.frozen) eventNames ??= names;
  else if (names !== null) {
    const result = checkResult(step, { ...context, names });
    if ("wayOut" in result) blocker = result;
    else {
      const skippedTasks = step.tasks.flatMap(({ moves }, index) =>
        moves !== undefined && done[index] === null ? [index] : [],
      );
      return { kind: "complete", ...result, skippedTasks, neededTasks };
    }
  } else if (eventNames !== undefined && view.frozen) {
    blocker = {
      text: blocker?.text ?? FROZEN_TOO_LATE,
      wayOut: "restart",
      isFinal: true,
      names: eventNames,
    };
  }
  const [next] = open;
  const isWaiting = next?.moves === undefined;
  const waiting = isWaiting ? waitingOf(before.waiting, nextTaskIndex(step, done), view) : null;
  const latestId = requestsOfStep(context).at(-1)?.requestId ?? "";
  const { priorRequestId = latestId, deliveries } = before;
  const mistake = latestId === priorRequestId ? null : requestMistakeOf(step, open, context);
  const obstacle =
    blocker ??
    (mistake && { text: `${mistake.reason} ${mistake.advice}`, wayOut: null }) ??
    (waiting !== null && isOverdue(waiting, view) ? timeoutObstacle(view) : null);
  const control = (obstacle?.wayOut ?? null) === null ? (next?.control(context) ?? null) : null;
  const { earlyRequestIds } = context;
  const attempt = {
    tasks: done,
    neededTasks,
    earlyRequestIds,
    priorRequestId,
    transientNames,
    ...(blocker === null && eventNames && { eventNames }),
    deliveries,
    obstacle,
    control,
    waiting,
  };
  const isSame = JSON.stringify(attempt) === JSON.stringify(before);
  return { kind: "open", attempt: isSame ? before : attempt };
}
