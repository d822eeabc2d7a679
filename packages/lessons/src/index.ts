/**
 * Interactive lessons: their definition (`lesson.ts`), the checklist of a step (`task.ts`), the
 * user's progress (`progress.ts`) and predictions (`choices.ts`), what blocks it (`obstacles.ts`) and 'Do it for me'
 * (`autoplay.ts`).
 */
export { autoplayStep, type AutoplayMove } from "./autoplay.ts";
export * from "./choices.ts";
export type { ObstacleFix, Lesson } from "./lesson.ts";
export { LESSONS } from "./lessons/index.ts";
export type { NameBindings } from "./names.ts";
export { stallAdviceOf } from "./obstacles.ts";
export type { PredictionAnswer } from "./prediction.ts";
export * from "./progress.ts";
export * from "./request-ids.ts";
export { setUpWhileFrozen, beginPreparedLesson, lessonRunOf, setUp } from "./setup.ts";
export * from "./sketch.ts";
export * from "./lessons/sketch-task.ts";
export { NEW_STEP_ATTEMPT, type StepAttempt } from "./step-check.ts";
export { createStepInspector, toTrackedStep, type TrackedStep } from "./step-inspector.ts";
export type { UiControl, ClientFormValues, LessonMove, Task } from "./task.ts";
export type { LessonSpan } from "./template.ts";
export type * from "./view/stage-view.ts";
export { stepViewOf } from "./view/step-view.ts";
