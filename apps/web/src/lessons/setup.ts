/** Brings the cluster into the state in which a lesson starts. */
import { begin, setUp, type Lesson, type Progress } from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import { REQUEST_DEFAULTS } from "../commands/types.ts";
import { resetAllActions } from "../commands/reset-faults.ts";
import { whenReady, type Simulation } from "../sources/simulation.ts";
import { wait } from "../state/wait.ts";
import { executeMoves, viewOf, type LessonCluster } from "./moves.ts";

const POLL_MS = 50;

/**
 * Sets up a lesson and returns its initial progress, or null if aborted. Throws an error with a
 * user-facing message if the cluster cannot run the lesson.
 */
export async function setUpLesson(
  cluster: LessonCluster,
  lesson: Lesson,
  simulation: Simulation | null,
): Promise<Progress | null> {
  if (simulation !== null) {
    await whenReady(simulation);
    await cluster.commands().freeze();
    const names = await simulation.arrange(lesson.name);
    return executeMoves(cluster, begin(lesson, { view: viewOf(cluster), names }), true);
  }
  await resetCluster(cluster, lesson);
  const commands = cluster.commands();
  await (lesson.frozen ? commands.freeze() : commands.thaw());
  return executeMoves(cluster, setUp(lesson, viewOf(cluster)), true);
}

/**
 * Resets a cluster of real processes: clears faults, revives nodes and deletes the lesson's keys.
 */
async function resetCluster(cluster: LessonCluster, lesson: Lesson): Promise<void> {
  if (lesson.onlySimulated !== undefined) {
    throw new Error(
      `Real processes can't do this lesson. ${lesson.onlySimulated} Take it on a simulated cluster, below.`,
    );
  }
  const view = await firstView(cluster);
  const commands = cluster.commands();
  if (view.nodes.length !== lesson.nodes) {
    throw new Error(
      `This lesson takes ${lesson.nodes} nodes, and here are ${view.nodes.length}: start a cluster ` +
        `with --nodes ${lesson.nodes}, or take the simulated one.`,
    );
  }
  await commands.thaw();
  for (const action of resetAllActions(view)) await commands.act(action);
  for (const key of keysOf(lesson)) {
    const requestId = `lesson-without-${key}-${view.version}`;
    const request = { ...REQUEST_DEFAULTS, operation: "delete", key, requestId } as const;
    await commands.act({ kind: "request", request });
  }
}

/** Returns the keys that a lesson writes, which may remain from an earlier run. */
function keysOf({ steps, question }: Lesson): ReadonlySet<string> {
  const actions = [...steps, question].flatMap(({ doIt = [] }) => doIt);
  return new Set(actions.flatMap((action) => (action.kind === "put" ? [action.key] : [])));
}

/**
 * Waits for the first view and for the cluster's history. If the history arrived later, the lesson
 * would mistake earlier writes for new ones.
 */
async function firstView(cluster: LessonCluster): Promise<ClusterView> {
  const isLoading = (): boolean =>
    viewOf(cluster).nodes.length === 0 || cluster.timeline.getState().isLoadingHistory;
  while (isLoading() && !cluster.signal.aborted) await wait(POLL_MS);
  return viewOf(cluster);
}
