/** Makes of the cluster that is there one with which a lesson can begin. */
import { begin, setUp, type Lesson, type Progress } from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import { ANY_REQUEST } from "../commands/types.ts";
import { reviving, undoingAll } from "../commands/healing.ts";
import { arrived, type Simulation } from "../sources/simulation.ts";
import { wait } from "../state/wait.ts";
import { makeMoves, viewOf, type LessonCluster } from "./making.ts";

const POLL_MS = 50;

/** null: it was given up. Throws with a sentence if this cluster can't do it. */
export async function prepare(
  cluster: LessonCluster,
  lesson: Lesson,
  simulation: Simulation | null,
): Promise<Progress | null> {
  if (simulation !== null) {
    await arrived(simulation);
    await cluster.commands().freeze();
    const names = await simulation.arrange(lesson.name);
    return makeMoves(cluster, begin(lesson, { view: viewOf(cluster), names }), true);
  }
  await repair(cluster, lesson);
  const commands = cluster.commands();
  await (lesson.frozen ? commands.freeze() : commands.thaw());
  return makeMoves(cluster, setUp(lesson, viewOf(cluster)), true);
}

/** Real processes: whatever was done to them before is undone. */
async function repair(cluster: LessonCluster, lesson: Lesson): Promise<void> {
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
  const revived = view.nodes.flatMap((node) => reviving(node) ?? []);
  for (const action of [...undoingAll(view), ...revived]) await commands.act(action);
  for (const key of keysOf(lesson)) {
    const requestId = `lesson-without-${key}-${view.version}`;
    const request = { ...ANY_REQUEST, operation: "delete", key, requestId } as const;
    await commands.act({ kind: "request", request });
  }
}

/** What it writes: an earlier run may have left it there. */
function keysOf({ steps, question }: Lesson): ReadonlySet<string> {
  const actions = [...steps, question].flatMap(({ doIt = [] }) => doIt);
  return new Set(actions.flatMap((action) => (action.kind === "put" ? [action.key] : [])));
}

/** With the past: a write from before the page was opened would seem new if it came later. */
async function firstView(cluster: LessonCluster): Promise<ClusterView> {
  const isComing = (): boolean =>
    viewOf(cluster).nodes.length === 0 || cluster.timeline.getState().pastIsComing;
  while (isComing() && !cluster.signal.aborted) await wait(POLL_MS);
  return viewOf(cluster);
}
