/**
 * Tracks a user's progress through a lesson as an immutable value. `updateProgress` takes each new
 * view and returns the same object if nothing changed.
 */
import type { ClusterView } from "@raftarium/observer";
import type { ConditionContext } from "./condition.ts";
import type { Lesson, Step } from "./lesson.ts";
import type { Names } from "./names.ts";
import { fillTemplate, type LessonSpan } from "./template.ts";

/** The record of a completed step. */
export interface StepResult {
  /** The instructions that were shown before the step completed. */
  readonly text: readonly LessonSpan[];
  readonly pieces: readonly LessonSpan[];
  readonly view: ClusterView;
}

export interface Progress {
  readonly lesson: Lesson;
  /** The zero-based index of the current step. The question follows the last step. */
  readonly at: number;
  readonly names: Names;
  /** The view at the start of the lesson. */
  readonly begun: ClusterView;
  /** The view at the start of the first incomplete step. */
  readonly start: ClusterView;
  /** The results of the completed steps, in order. */
  readonly seen: readonly StepResult[];
}

export function beginLesson(lesson: Lesson, view: ClusterView, names: Names): Progress {
  return { lesson, at: 0, names, begun: view, start: view, seen: [] };
}

export function stepsOf({ steps, question }: Lesson): readonly Step[] {
  return [...steps, question];
}

export function stepOf({ lesson, at }: Progress): Step {
  return stepsOf(lesson)[at]!;
}

/** Returns true if the current step is complete. */
export function isStepComplete({ at, seen }: Progress): boolean {
  return at < seen.length;
}

export function updateProgress(progress: Progress, view: ClusterView): Progress {
  if (isStepComplete(progress)) return progress;
  const { start, seen } = progress;
  const step = stepOf(progress);
  const transientNames = step.meanwhile?.({ view, start, names: progress.names }) ?? {};
  const isNew = Object.keys(transientNames).some((name) => progress.names[name] === undefined);
  const names = isNew ? { ...progress.names, ...transientNames } : progress.names;
  const found = step.until({ view, start, names });
  if (found === null) return isNew ? { ...progress, names } : progress;
  const outcome = outcomeOf(step, { view, start, names: { ...names, ...found } });
  const pieces = fillTemplate(outcome.text, outcome.names, view);
  const result = { text: textOf(progress), pieces, view };
  return { ...progress, names: outcome.names, start: view, seen: [...seen, result] };
}

/** Returns the result text of a completed step, and all names that are bound at that point. */
function outcomeOf(
  { seen, title }: Step,
  context: ConditionContext,
): { text: string; names: Names } {
  if (typeof seen === "string") return { text: seen, names: context.names };
  for (const { when, text } of seen) {
    const found = when(context);
    if (found !== null) return { text, names: { ...context.names, ...found } };
  }
  throw new Error(
    `cannot choose the result text of '${title}': expected a matching outcome, found none`,
  );
}

/** Moves to the next step. Does nothing if the current step is incomplete or is the last one. */
export function nextStep(progress: Progress): Progress {
  const isLast = progress.at >= progress.lesson.steps.length;
  return isLast || !isStepComplete(progress) ? progress : { ...progress, at: progress.at + 1 };
}

/** Shows the previous step again, without undoing anything in the cluster. */
export function previousStep(progress: Progress): Progress {
  return progress.at === 0 ? progress : { ...progress, at: progress.at - 1 };
}

/**
 * Returns the view from which the question branches off, or null if it continues from the current
 * state.
 */
export function questionFrom({ lesson, begun, seen }: Progress): ClusterView | null {
  const { from } = lesson.question;
  if (from === undefined) return null;
  return from === 0 ? begun : (seen[from - 1]?.view ?? null);
}

/** Starts or restarts the lesson's final question from the given cluster view. */
export function tryQuestion(progress: Progress, view: ClusterView): Progress {
  const { steps } = progress.lesson;
  return { ...progress, at: steps.length, start: view, seen: progress.seen.slice(0, steps.length) };
}

/**
 * Returns the instructions of the current step, filled in with the values from the start of the
 * step.
 */
export function textOf(progress: Progress): readonly LessonSpan[] {
  const { seen, at } = progress;
  return seen[at]?.text ?? fillTemplate(stepOf(progress).text, progress.names, progress.start);
}
