/** Saves lesson progress in session storage, so that it survives a reload. */
import type { Lesson, Progress } from "@raftarium/lessons";
import { isReload } from "../sources/keeping.ts";
import { arrived, type Simulation } from "../sources/simulation.ts";
import { recallHere, rememberHere } from "../state/memory.ts";
import { viewAt } from "../state/show-moment.ts";
import type { LessonCluster } from "./making.ts";

const KEY = "raftarium.lesson";

/**
 * Serialized lesson progress. Cluster views are stored as timestamps and rebuilt from the timeline.
 */
interface Kept extends Pick<Progress, "at" | "names"> {
  readonly address: string;
  readonly begunUs: number;
  readonly startUs: number;
  readonly seen: readonly (Pick<Progress["seen"][number], "text" | "pieces"> & {
    readonly atUs: number;
  })[];
}

/** Progress saved before the reload. Only the first lesson opened afterwards resumes from it. */
let left = isReload() ? recallHere(KEY) : null;

export function keepProgress({ at, names, begun, start, seen }: Progress): void {
  const kept: Kept = {
    address: location.href,
    at,
    names,
    begunUs: begun.timeUs,
    startUs: start.timeUs,
    seen: seen.map(({ text, pieces, view }) => ({ text, pieces, atUs: view.timeUs })),
  };
  rememberHere(KEY, JSON.stringify(kept));
}

/** Restores the saved progress, or returns null if none was saved for the current URL. */
export async function keptProgress(
  lesson: Lesson,
  { timeline }: Pick<LessonCluster, "timeline">,
  simulation: Simulation | null,
): Promise<Progress | null> {
  const text = left;
  left = null;
  const kept = text === null ? null : (JSON.parse(text) as Kept);
  if (kept?.address !== location.href) return null;
  if (simulation !== null) await arrived(simulation);
  const { at, names, begunUs, startUs } = kept;
  const [begun, start] = [await viewAt(timeline, begunUs), await viewAt(timeline, startUs)];
  const seen = [];
  for (const { text: said, pieces, atUs } of kept.seen) {
    seen.push({ text: said, pieces, view: await viewAt(timeline, atUs) });
  }
  return { lesson, at, names, begun, start, seen };
}
