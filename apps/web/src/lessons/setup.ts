/** Brings the cluster into the state in which a lesson starts. */
import { ONE_SITE } from "@raftarium/faults";
import {
  RESET_REQUEST_PREFIX,
  beginPreparedLesson,
  autoplayStep,
  nextStep,
  setUp,
  skipStep,
  stallAdviceOf,
  stepsBefore,
  updateProgress,
  type Lesson,
  type LessonProgress,
} from "@raftarium/lessons";
import {
  DEFAULT_TIMING,
  customMachineOf,
  electionRulesOf,
  type ClusterView,
} from "@raftarium/observer";
import { REQUEST_DEFAULTS } from "../commands/types.ts";
import { resetAllActions } from "../commands/reset-faults.ts";
import { whenReady } from "../sources/simulation.ts";
import type { Simulation } from "../state/simulation.ts";
import { wait } from "../base/wait.ts";
import { confirmDeletion } from "./user-keys.ts";
import { executeMove, executeMoves, latestClusterView, type LessonCluster } from "./moves.ts";

const POLL_MS = 50;
const REPLAYS_MAX = 5;

function stallError(problem: string, cluster: LessonCluster): Error {
  return new Error(`${problem} ${stallAdviceOf(latestClusterView(cluster))}`);
}

/**
 * Sets up a lesson and returns its initial progress, or null if aborted. Throws an error with a
 * user-facing message if the cluster cannot run the lesson.
 */
export async function setUpLesson(
  cluster: LessonCluster,
  lesson: Lesson,
  simulation: Simulation | null,
): Promise<LessonProgress | null> {
  if (simulation !== null) {
    await whenReady(simulation);
    await cluster.commands.freeze();
    const names = await simulation.arrange(lesson.name);
    if (names === null) throw stallError("The cluster could not be set up.", cluster);
    return executeMoves(
      cluster,
      beginPreparedLesson(lesson, { view: latestClusterView(cluster), names }),
    );
  }
  await resetCluster(cluster, lesson);
  // Time runs during the setup, because real clients time out while the cluster is being stepped.
  return executeMoves(cluster, setUp(lesson, latestClusterView(cluster)));
}

/**
 * Brings real processes, which cannot be rewound, to the start of the current step of `target` by
 * setting the lesson up again and performing the steps that lead there. Returns null if aborted.
 */
export async function replayLesson(
  cluster: LessonCluster,
  target: LessonProgress,
  attemptsLeft = REPLAYS_MAX,
): Promise<LessonProgress | null> {
  if (attemptsLeft === 0) {
    throw stallError("The earlier steps could not be repeated.", cluster);
  }
  const first = await setUpLesson(cluster, target.lesson, null);
  if (first === null) return null;
  let progress = first;
  const current = () => {
    const view = latestClusterView(cluster);
    progress = updateProgress(progress, view);
    // A replay shows no results, so it needs the steps' events but not their facts.
    if (progress.attempt.obstacle?.names !== undefined) progress = skipStep(progress, view);
    return { progress, view };
  };
  while (progress.at < stepsBefore(target)) {
    for (const move of autoplayStep(current)) {
      // An unplanned election can invalidate a step at any time, so start the replay over.
      if (move.kind === "restart" || move.kind === "next") {
        return replayLesson(cluster, target, attemptsLeft - 1);
      }
      await executeMove(cluster, move);
      if (cluster.signal.aborted) return null;
    }
    progress = nextStep(progress);
  }
  // The node placeholders in the lesson's text may now refer to different nodes.
  return {
    ...target,
    names: { ...target.names, ...progress.names },
    start: latestClusterView(cluster),
  };
}

/**
 * Resets a cluster of real processes: clears faults and sites, revives nodes, and removes the lesson's clients
 * and keys.
 */
async function resetCluster(cluster: LessonCluster, lesson: Lesson): Promise<void> {
  if (lesson.onlySimulated !== undefined) {
    throw new Error(`This lesson needs a simulated cluster. ${lesson.onlySimulated}`);
  }
  const view = await firstView(cluster);
  const { commands } = cluster;
  if (customMachineOf(view) !== undefined) {
    throw new Error(
      "This lesson needs the key-value store, but the cluster runs a custom state machine. Run " +
        "the lesson on a simulated cluster.",
    );
  }
  if (view.nodes.length !== lesson.nodes) {
    throw new Error(
      `This lesson needs ${lesson.nodes} nodes, but the cluster has ${view.nodes.length}. Start one ` +
        `with --nodes ${lesson.nodes}, or run the lesson on a simulated cluster.`,
    );
  }
  await confirmDeletion(cluster, keysOf(lesson));
  await commands.thaw();
  for (const action of resetAllActions(view)) await commands.act(action);
  if (view.hasSteadyWrites) await commands.act({ kind: "steady-writes", running: false });
  if (view.sites !== undefined) await commands.act(ONE_SITE);
  const { preVote, checkQuorum } = electionRulesOf(view);
  if (!preVote || !checkQuorum) await commands.act({ kind: "timing", timing: DEFAULT_TIMING });
  for (const name of new Set(lesson.setUp?.flatMap(({ clientName }) => clientName ?? []))) {
    // The playground rejects this action if the client does not exist, which is harmless.
    await commands.act({ kind: "client", client: { name, does: "leave", key: "", nodeId: null } });
  }
  for (const key of keysOf(lesson)) {
    const requestId = `${RESET_REQUEST_PREFIX}${key}-${view.version}`;
    const request = { ...REQUEST_DEFAULTS, operation: "delete", key, requestId } as const;
    await commands.act({ kind: "request", request });
  }
}

/** Returns the keys that a lesson writes, which may remain from an earlier run. */
function keysOf({ steps, question }: Lesson): ReadonlySet<string> {
  const tasks = [...steps, question].flatMap((step) => step.tasks);
  return new Set(
    tasks.flatMap(({ request }) => (request?.operation === "put" ? [request.key] : [])),
  );
}

/**
 * Waits for the first view and for the cluster's history. If the history arrived later, the lesson
 * would mistake earlier writes for new ones.
 */
export async function firstView(cluster: LessonCluster): Promise<ClusterView> {
  const isLoading = (): boolean =>
    latestClusterView(cluster).nodes.length === 0 || cluster.timeline.getState().isLoadingHistory;
  while (isLoading() && !cluster.signal.aborted) await wait(POLL_MS);
  return latestClusterView(cluster);
}
