/** Finds the repair that would end a request's wait. */
import type { ClusterAction } from "@raftarium/faults";
import { formatNodes } from "@raftarium/narration";
import {
  assessWrites,
  canRoundTrip,
  hasProcess,
  partitionGroups,
  reachesMajority,
  type ClusterView,
} from "@raftarium/observer";
import {
  hasDiskFault,
  reconnectAction,
  resetActions,
  resumeOrRestartAction,
} from "../../commands/reset-faults.ts";

export interface Remedy {
  readonly label: string;
  readonly actions: readonly ClusterAction[];
}

/** Returns true if the nodes on a request's path reach each other, and its last one a majority. */
function isPathClear(view: ClusterView, path: readonly number[]): boolean {
  const ends =
    path.length === 0 ? view.nodes : view.nodes.filter(({ nodeId }) => nodeId === path.at(-1));
  return ends.some(
    (end) =>
      reachesMajority(view, end) &&
      path.every((id) => canRoundTrip(view, end.nodeId, id, "append")),
  );
}

/**
 * Returns the first repair that suffices: of the links, of the nodes, or of both. Returns null if
 * the wait will end by itself.
 *
 * @param holderIds the nodes that hold the request, in order. Without any, every leader will do.
 */
export function remedyFor(view: ClusterView, holderIds: readonly number[]): Remedy | null {
  const path = holderIds.filter((id) =>
    view.nodes.some((node) => node.nodeId === id && hasProcess(node)),
  );
  if (isPathClear(view, path)) {
    const areFull = assessWrites(view) === "disk-full";
    const faulty = view.nodes.filter((node) =>
      areFull ? node.disk.full : hasDiskFault(node) && node.waitingSinceUs !== undefined,
    );
    const actions = resetActions("hosts", { ...view, nodes: faulty }).filter(
      ({ kind }) => kind === "disk",
    );
    return actions.length === 0 ? null : { label: "Repair the disks", actions };
  }
  const isSplit =
    partitionGroups(
      view.nodes.map(({ nodeId }) => nodeId),
      view.links,
    ).length > 1;
  const heal = [reconnectAction(view)];
  const healed = { ...view, links: new Map() };
  if (isPathClear(healed, path))
    return { label: isSplit ? "Heal the partition" : "Heal the links", actions: heal };
  const down = view.nodes.filter((node) => resumeOrRestartAction(node) !== null);
  const actions = down.flatMap((node) => resumeOrRestartAction(node) ?? []);
  const nodes = view.nodes.map((node) =>
    down.includes(node) ? { ...node, health: "running" as const } : node,
  );
  const label = `Bring back ${formatNodes(down.map(({ nodeId }) => nodeId))}`;
  if (isPathClear({ ...view, nodes }, path)) return { label, actions };
  if (!isPathClear({ ...healed, nodes }, path)) return null;
  return { label: "Heal the links and nodes", actions: [...heal, ...actions] };
}
