/** Saves lesson progress in session storage, so that it survives a reload. */
import {
  NEW_STEP_ATTEMPT,
  type StepAttempt,
  type Lesson,
  type NameBindings,
  type LessonProgress,
  type StepResult,
} from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import { isReload } from "../sources/saved-run.ts";
import { whenReady } from "../sources/simulation.ts";
import type { Simulation } from "../state/simulation.ts";
import { readSessionStorage, writeSessionStorage } from "../base/browser-storage.ts";
import { viewAt } from "../state/seek.ts";
import type { LessonCluster } from "./moves.ts";

const KEY = "raftarium.lesson";

/**
 * Serialized lesson progress. Cluster views are stored as timestamps and rebuilt from the timeline.
 */
interface SavedProgress extends Pick<LessonProgress, "at" | "names"> {
  readonly address: string;
  readonly begunUs: number;
  readonly startUs: number;
  readonly seen: readonly (Pick<StepResult, "text" | "pieces"> & {
    readonly atUs: number;
    readonly names?: NameBindings;
  })[];
  /**
   * Progress that an older version saved lacks this field, the fields below and each step's
   * `names`.
   */
  readonly attempt?: StepAttempt;
  readonly branchIds?: readonly number[];
  readonly choices?: LessonProgress["choices"];
}

/**
 * The lesson progress that was saved before the page was reloaded. Only the first lesson opened
 * after the reload resumes from it.
 */
let savedJson = isReload() ? readSessionStorage(KEY) : null;

/**
 * The exact views of the completed steps. A rerun of a simulation gives new timestamps to the events
 * of frozen time, so a rebuilt view can lack its last event. Unlike session storage, the state of
 * the history entry can hold maps.
 */
interface SavedViews {
  /** The URL of this module, which changes with the build and thus with the format of a view. */
  readonly build: string;
  readonly views: readonly ClusterView[];
}

function savedViews(): readonly ClusterView[] {
  const saved = history.state as SavedViews | null;
  return saved?.build === import.meta.url ? saved.views : [];
}

export function saveProgress(
  { at, names, begun, start, results, attempt, choices }: LessonProgress,
  branchIds: readonly number[],
): void {
  const saved: SavedProgress = {
    address: location.href,
    at,
    names,
    begunUs: begun.timeUs,
    startUs: start.timeUs,
    seen: results.map(({ view, ...result }) => ({ ...result, atUs: view.timeUs })),
    attempt,
    choices,
    branchIds,
  };
  writeSessionStorage(KEY, JSON.stringify(saved));
  if (results.length === savedViews().length) return;
  const views = results.map(({ view }) => view);
  history.replaceState({ build: import.meta.url, views } satisfies SavedViews, "");
}

/** Restores the saved progress, or returns null if none was saved for the current URL. */
export async function restoreProgress(
  lesson: Lesson,
  { timeline }: Pick<LessonCluster, "timeline">,
  simulation: Simulation | null,
): Promise<{ readonly progress: LessonProgress; readonly branchIds: readonly number[] } | null> {
  const text = savedJson;
  savedJson = null;
  const saved = text === null ? null : (JSON.parse(text) as SavedProgress);
  if (saved?.address !== location.href) return null;
  if (simulation !== null) await whenReady(simulation);
  const { at, names, begunUs, startUs, attempt = NEW_STEP_ATTEMPT, branchIds = [] } = saved;
  const restoreView = async (atUs: number) =>
    savedViews().find(({ timeUs }) => timeUs === atUs) ?? (await viewAt(timeline, atUs));
  const [begun, start] = [await restoreView(begunUs), await restoreView(startUs)];
  const results = [];
  for (const { atUs, ...result } of saved.seen) {
    results.push({ names, ...result, view: await restoreView(atUs) });
  }
  const progress = {
    lesson,
    at,
    names,
    begun,
    start,
    results,
    attempt: { ...NEW_STEP_ATTEMPT, ...attempt, waiting: null },
    choices: saved.choices ?? {},
  };
  return { progress, branchIds };
}
