/**
 * Executes a lesson's scripted actions on the displayed cluster, slowly enough for the user to
 * follow.
 */
import type { ClusterAction } from "@raftarium/faults";
import type { SketchDelivery, LessonMove } from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import type { ClusterCommands } from "../commands/types.ts";
import { submitViaClientForm } from "../state/client-form.ts";
import type { Timeline } from "../state/timeline.ts";
import { wait } from "../base/wait.ts";

/**
 * How long to wait for an observation after a lesson's scripted action, before assuming that the
 * action had no visible effect.
 */
const OBSERVATION_TIMEOUT_MS = 400;
/**
 * The pause between single steps of the cluster at speed 1/20. It gets shorter after
 * `FULL_PAUSE_STEPS` steps, so that long sequences finish sooner.
 */
const STEP_MS = 130;
const FULL_PAUSE_STEPS = 40;
const DEFAULT_SPEED = 1 / 20;
/** Pauses shorter than this are imperceptible and are skipped. */
const PAUSE_MS_MIN = 10;
const IDLE_MS = 50;
/** The pause after a delivery in a sketch. */
const DELIVERY_MS = 450;

/**
 * Actions that take a long time. A lesson's script continues without waiting for them to finish.
 */
const LONG_RUNNING_ACTIONS: readonly ClusterAction["kind"][] = [
  "request",
  "add-node",
  "remove-node",
  "wipe",
  "set-voters",
  "transfer-leadership",
];

export interface LessonCluster {
  readonly timeline: Timeline;
  readonly commands: ClusterCommands;
  /** True if an action's effects are in the view as soon as it resolves, as in a simulation. */
  readonly isSynchronous: boolean;
  readonly signal: AbortSignal;
  readonly onRejected: (message: string) => void;
  readonly onDeliver: (delivery: SketchDelivery) => void;
}

export function latestClusterView({ timeline }: Pick<LessonCluster, "timeline">): ClusterView {
  return timeline.recording().view();
}

async function waitForViewChange(cluster: LessonCluster, before: ClusterView): Promise<void> {
  if (cluster.isSynchronous && latestClusterView(cluster) !== before) return;
  const untilMs = performance.now() + OBSERVATION_TIMEOUT_MS;
  while (latestClusterView(cluster) === before && performance.now() < untilMs) await wait(4);
}

async function act(cluster: LessonCluster, action: ClusterAction): Promise<void> {
  if (action.kind === "request" && submitViaClientForm(action.request)) return;
  const acted = cluster.commands.act(action);
  void acted.then(({ ok, message }) => {
    // A failed client request is part of the lesson and is not reported as an error.
    if (!ok && action.kind !== "request") cluster.onRejected(message);
  });
  if (!LONG_RUNNING_ACTIONS.includes(action.kind)) await acted;
}

/**
 * Executes a move and waits for its effect.
 * @param count the position of the move in its sequence. Infinity skips the pause after the move.
 */
export async function executeMove(
  cluster: LessonCluster,
  move: LessonMove,
  count = Infinity,
): Promise<void> {
  const { commands } = cluster;
  if (move.kind === "idle") return wait(IDLE_MS);
  if (move.kind === "deliver") {
    cluster.onDeliver(move.delivery);
    return wait(DELIVERY_MS);
  }
  const before = latestClusterView(cluster);
  if (move.kind === "act") await act(cluster, move.action);
  else if (move.kind === "speed") await commands.setSpeed(move.speed);
  else if (move.kind !== "time") await commands[move.kind]();
  else if (before.frozen) await act(cluster, { kind: "step", step: { what: "next" } });
  await waitForViewChange(cluster, before);
  const pauseFactor = Math.min(1, FULL_PAUSE_STEPS / count) ** 2;
  const { speed, frozen } = latestClusterView(cluster);
  const pauseMs = STEP_MS * pauseFactor * Math.min(1, DEFAULT_SPEED / speed);
  if (frozen && pauseMs > PAUSE_MS_MIN) await wait(pauseMs);
}

/** Executes moves without pauses and returns the generator's result, or null if aborted. */
export async function executeMoves<Result>(
  cluster: LessonCluster,
  moves: Generator<LessonMove, Result, ClusterView>,
): Promise<Result | null> {
  let move = moves.next();
  for (; move.done !== true; move = moves.next(latestClusterView(cluster))) {
    await executeMove(cluster, move.value);
    if (cluster.signal.aborted) return null;
  }
  return move.value;
}
