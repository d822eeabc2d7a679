/**
 * Interactive lessons: their definition (`lesson.ts`), the conditions that complete a step
 * (`condition.ts`), the user's progress (`progress.ts`) and 'Do it for me' (`autoplay.ts`).
 */
export type { LessonAction } from "./actions.ts";
export type { Lesson } from "./lesson.ts";
export { arrangeFrozen, begin, doItForMe, setUp, type Move } from "./autoplay.ts";
export { LESSONS } from "./lessons/index.ts";
export * from "./progress.ts";
export type { Names } from "./names.ts";
export { type LessonSpan } from "./template.ts";
