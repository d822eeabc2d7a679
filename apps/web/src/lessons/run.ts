/** Builds the initial simulation run for a lesson. */
import type { SharedRun } from "../sources/simulation-url.ts";

/**
 * Returns the initial run of the named lesson. Rejects with a user-facing message if the name is
 * unknown.
 */
export async function loadLessonRun(name: string): Promise<SharedRun> {
  const { LESSONS, lessonRunOf } = await import("@raftarium/lessons");
  const lesson = LESSONS.find((each) => each.name === name);
  if (lesson === undefined) {
    const names = LESSONS.map((each) => each.name).join(", ");
    throw new Error(`There is no lesson '${name}'. There are: ${names}.`);
  }
  return { ...lessonRunOf(lesson), traceHash: null };
}
