/**
 * Checks a lesson's step inside the simulation, after every instant. The page learns of events only
 * in batches, so on its own it would miss brief states and freeze time too late.
 */
import type { ViewInspector } from "@raftarium/sim-cluster";
import type { Lesson } from "./lesson.ts";
import { LESSONS } from "./lessons/index.ts";
import { isStepComplete, stepsOf, type LessonProgress } from "./progress.ts";
import { checkStep } from "./step-check.ts";

/** An incomplete step as plain data, which can be posted to a worker. */
export interface TrackedStep extends Pick<LessonProgress, "at" | "names" | "start" | "attempt"> {
  readonly lessonName: string;
}

/** Returns the current step, or null if it is complete. */
export function toTrackedStep(progress: LessonProgress): TrackedStep | null {
  const { lesson, at, names, start, attempt } = progress;
  return isStepComplete(progress) ? null : { lessonName: lesson.name, at, names, start, attempt };
}

export function createStepInspector(
  { lessonName, at, names, start, attempt: first }: TrackedStep,
  lesson: Lesson = LESSONS.find(({ name }) => name === lessonName)!,
): ViewInspector {
  const step = stepsOf(lesson)[at]!;
  let attempt = first;
  let isComplete = false;
  return (view) => {
    if (isComplete) return "continue";
    const checked = checkStep(step, { lesson, names, start, attempt }, view);
    if (checked.kind === "complete" || checked.attempt.eventNames !== undefined) {
      isComplete = true;
      return step.freezes === true ? "freeze" : "report";
    }
    if (checked.attempt === attempt) return "continue";
    ({ attempt } = checked);
    return "report";
  };
}
