/** Builds the initial simulation run for a lesson. */
import type { SavedSession } from "@raftarium/sim-cluster";
import type { SharedRun } from "../sources/simulation-url.ts";

/**
 * Returns the run of the named lesson: where the user left it, or else its start. Rejects with a
 * user-facing message if the name is unknown.
 */
export async function loadLessonRun(
  name: string,
  { restarts = false } = {},
): Promise<SharedRun | SavedSession> {
  const [{ LESSONS, lessonRunOf }, { resumeLesson }] = await Promise.all([
    import("@raftarium/lessons"),
    import("./saved-progress.ts"),
  ]);
  const lesson = LESSONS.find((each) => each.name === name);
  if (lesson === undefined) {
    const names = LESSONS.map((each) => each.name).join(", ");
    throw new Error(`There is no lesson '${name}'. There are: ${names}.`);
  }
  return (await resumeLesson(name, restarts)) ?? { ...lessonRunOf(lesson), traceHash: null };
}
