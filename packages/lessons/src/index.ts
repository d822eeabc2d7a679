/**
 * Interactive lessons: their definition (`lesson.ts`), the checklist of a step (`task.ts`), the
 * user's progress (`progress.ts`) and predictions (`choices.ts`), what blocks it (`obstacles.ts`) and 'Do it for me'
 * (`autoplay.ts`).
 */
export { doItForMe, type AutoplayMove } from "./autoplay.ts";
export * from "./choices.ts";
export type { Fix, Lesson } from "./lesson.ts";
export { LESSONS } from "./lessons/index.ts";
export type { Names } from "./names.ts";
export * from "./progress.ts";
export { setUpWhileFrozen, begin, runOf, setUp } from "./setup.ts";
export * from "./sketch.ts";
export type { Control, FormRequest, Move } from "./task.ts";
export type { LessonSpan } from "./template.ts";
