/**
 * Interactive lessons: their definition (`lesson.ts`), the checklist of a step (`task.ts`), the
 * user's progress (`progress.ts`), what blocks it (`obstacles.ts`) and 'Do it for me'
 * (`autoplay.ts`).
 */
export { doItForMe, type AutoplayMove } from "./autoplay.ts";
export type { Fix, Lesson } from "./lesson.ts";
export { LESSONS } from "./lessons/index.ts";
export type { Names } from "./names.ts";
export * from "./progress.ts";
export { setUpWhileFrozen, begin, setUp } from "./setup.ts";
export type { Control, FormRequest, Move } from "./task.ts";
export type { LessonSpan } from "./template.ts";
