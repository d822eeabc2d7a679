/**
 * Saves lesson progress. Session storage has it for a reload. IndexedDB has each unfinished
 * simulated lesson together with its run, for a later visit.
 */
import {
  NEW_STEP_ATTEMPT,
  type StepAttempt,
  type Lesson,
  type NameBindings,
  type LessonProgress,
  type StepResult,
} from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import type { SavedSession } from "@raftarium/sim-cluster";
import { IS_IN_IFRAME } from "../state/framed.ts";
import { isCurrentAddress, isReload, saveRun } from "../sources/saved-run.ts";
import { whenReady } from "../sources/simulation.ts";
import type { AppServices } from "../state/hooks.ts";
import type { Simulation } from "../state/simulation.ts";
import { readDatabase, removeFromDatabase, writeDatabase } from "../base/browser-database.ts";
import { readSessionStorage, writeSessionStorage } from "../base/browser-storage.ts";
import { viewAt } from "../state/seek.ts";
import type { LessonCluster } from "./moves.ts";
import { firstView } from "./setup.ts";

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

function viewsOf({ results, begun, start }: LessonProgress): readonly ClusterView[] {
  return [...results.map(({ view }) => view), begun, start];
}

/** Another build ignores this record, because its steps may not be true of the run. */
interface UnfinishedLesson extends SavedViews {
  readonly progress: SavedProgress;
  readonly session: SavedSession;
}

const unfinishedKeyOf = (name: string): string => `unfinished-lesson.${name}`;

/**
 * Returns the run of a lesson that an earlier visit left unfinished, whose progress
 * `restoreProgress` then returns. A lesson in a slide always starts at its first step.
 */
export async function resumeLesson(name: string, restarts: boolean): Promise<SavedSession | null> {
  savedJson = null;
  if (IS_IN_IFRAME) return null;
  if (restarts) {
    await removeFromDatabase(unfinishedKeyOf(name));
    return null;
  }
  const saved = (await readDatabase(unfinishedKeyOf(name))) as UnfinishedLesson | undefined;
  if (saved?.build !== import.meta.url) return null;
  const { build, views, progress, session } = saved;
  savedJson = JSON.stringify({ ...progress, address: location.href });
  history.replaceState({ build, views } satisfies SavedViews, "");
  return session;
}

function saveForLaterVisit(
  current: LessonProgress,
  progress: SavedProgress,
  session: SavedSession,
): void {
  const { lesson, at, results } = current;
  const key = unfinishedKeyOf(lesson.name);
  const isFinished = results.length > lesson.steps.length;
  // While an earlier step is shown, the record of the furthest step stays.
  const isEarlierStep = at < results.length && progress.branchIds!.length > results.length + 1;
  if (results.length === 0 || (isEarlierStep && !isFinished)) return;
  if (isFinished) return void removeFromDatabase(key);
  const views = viewsOf(current);
  const saved: UnfinishedLesson = { build: import.meta.url, views, progress, session };
  void writeDatabase(key, saved);
}

/** Saves the progress together with its run, so that no reload shows a result without its event. */
export async function saveProgress(
  progress: LessonProgress,
  branchIds: readonly number[],
  { simulation, timeline }: Pick<AppServices, "simulation" | "timeline">,
): Promise<void> {
  const { at, names, begun, start, results, attempt, choices } = progress;
  const saved: SavedProgress = {
    address: location.href,
    at,
    names,
    begunUs: begun.timeUs,
    startUs: start.timeUs,
    seen: results.map(({ view, ...result }) => ({ ...result, atUs: view.timeUs })),
    attempt,
    choices,
    branchIds: [...branchIds],
  };
  if (simulation !== null) {
    const session = await saveRun(simulation, timeline);
    // A rewind fails the request, and the progress is then saved again.
    if (session === null) return;
    if (!IS_IN_IFRAME) saveForLaterVisit(progress, saved, session);
  }
  writeSessionStorage(KEY, JSON.stringify(saved));
  const views = viewsOf(progress);
  if (views.length === savedViews().length) return;
  history.replaceState({ build: import.meta.url, views } satisfies SavedViews, "");
}

/** Restores the saved progress, or returns null if none was saved for the current URL. */
export async function restoreProgress(
  lesson: Lesson,
  cluster: LessonCluster,
  simulation: Simulation | null,
): Promise<{ readonly progress: LessonProgress; readonly branchIds: readonly number[] } | null> {
  // `resumeLesson` has set the saved progress by the time that the run is ready.
  if (simulation !== null) await whenReady(simulation);
  const text = savedJson;
  savedJson = null;
  const saved = text === null ? null : (JSON.parse(text) as SavedProgress);
  if (saved === null || !isCurrentAddress(saved.address)) return null;
  await firstView(cluster);
  const { at, names, begunUs, startUs, attempt = NEW_STEP_ATTEMPT, branchIds = [] } = saved;
  const restoreView = async (atUs: number) =>
    savedViews().find(({ timeUs }) => timeUs === atUs) ?? (await viewAt(cluster.timeline, atUs));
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
