/** Outlines groups of nodes, such as the old and the new voters of a membership change. */
import { formatNodes } from "@raftarium/narration";
import { hasProcess, isExcluded, majorityOf, type ClusterView } from "@raftarium/observer";
import { path } from "d3-path";
import { textBox } from "./boxes.ts";
import { lineBox } from "./captions.ts";
import type { Palette } from "./palette.ts";
import type { Pen } from "./pen.ts";
import type { Layout, NodeId, NodeMark, Point } from "./types.ts";

export interface NodeGroup {
  readonly nodeIds: readonly NodeId[];
  readonly text: string;
  readonly detail?: string;
}

interface OutlineMark {
  readonly path: string;
  /** Selects a solid, dashed or dotted line. */
  readonly rank: number;
}

const DASHES = [[], [8, 6], [0.5, 5]];

/**
 * Returns every set of voters that a running node counts, and says whose view each one is. Returns
 * none if all nodes are voters and agree on that.
 */
export function voterGroupsOf(view: ClusterView): readonly NodeGroup[] {
  const nodes = view.nodes.filter(
    (node) => hasProcess(node) && !isExcluded(node) && node.configuration.voters.length > 0,
  );
  const sets = new Map<string, { nodeIds: readonly NodeId[]; name: string; users: NodeId[] }>();
  for (const half of ["votersOutgoing", "voters"] as const) {
    for (const { nodeId, configuration } of nodes) {
      const nodeIds = configuration[half].toSorted((a, b) => a - b);
      if (nodeIds.length === 0) continue;
      const set = sets.get(nodeIds.join()) ?? { nodeIds, name: "Voters", users: [] };
      if (configuration.votersOutgoing.length > 0)
        set.name = half === "voters" ? "New voters" : "Old voters";
      set.users.push(nodeId);
      sets.set(nodeIds.join(), set);
    }
  }
  if (sets.size < 2 && nodes.every(({ role }) => role !== "learner")) return [];
  const isAgreed = [...sets.values()].every(({ users }) => users.length === nodes.length);
  return [...sets.values()].map(({ nodeIds, name, users }) => ({
    nodeIds,
    text: `${name} ${nodeIds.join(", ")}: majority ${majorityOf(nodeIds)} of ${nodeIds.length}`,
    detail: isAgreed
      ? ""
      : `in the view of ${users.length === nodes.length ? "all nodes" : formatNodes(users.toSorted((a, b) => a - b))}`,
  }));
}

/** Returns the path that runs at `radius` around the clockwise corners of a convex polygon. */
export function roundedHullPath(corners: readonly Point[], radius: number): string {
  const hull = path();
  for (const [at, { x, y }] of corners.entries()) {
    const [before, after] = [corners.at(at - 1)!, corners[(at + 1) % corners.length]!];
    const from = Math.atan2(y - before.y, x - before.x) - Math.PI / 2;
    const to = Math.atan2(after.y - y, after.x - x) - Math.PI / 2;
    hull.arc(x, y, radius, from, corners.length === 1 ? from + 2 * Math.PI : to);
  }
  hull.closePath();
  return hull.toString();
}

/** Returns a rounded hull for each group. The nodes lie on a ring, so each is a corner of its hull. */
export function outlinesOf(layout: Layout, groups: readonly NodeGroup[]): readonly OutlineMark[] {
  return groups.map(({ nodeIds }, rank) => {
    const corners = [...layout.positions.values()].filter(({ nodeId }) => nodeIds.includes(nodeId));
    // A hull stays inside the nodes' labels, and widens only to pass around an earlier one.
    const inner = groups
      .slice(0, rank)
      .filter((group) => group.nodeIds.some((id) => nodeIds.includes(id)));
    const radius = layout.timerRadius + 2 + 3 * inner.length;
    // The solid line is left to the sites.
    return { path: roundedHullPath(corners, radius), rank: layout.sites ? rank + 1 : rank };
  });
}

/** Erases the outlines and links behind a node's label. */
export function drawLabelBackdrop(pen: Pen, mark: NodeMark, { ground }: Palette): void {
  // A bare status beside its node lies outside every hull.
  if (mark.caption === undefined && mark.textAnchor !== "middle") return;
  const boxes = mark.caption?.map(lineBox) ?? [textBox({ ...mark.wordAt, text: mark.word })];
  for (const { x, y, halfWidth, halfHeight } of boxes) {
    pen.rect(
      "backdrop",
      { x: x - halfWidth, y: y - halfHeight },
      2 * halfWidth,
      2 * halfHeight + 1,
      { fill: ground },
    );
  }
}

export function drawOutline(pen: Pen, mark: OutlineMark, { text }: Palette): void {
  const dash = DASHES[mark.rank % DASHES.length]!;
  pen.path("outline", mark.path, {
    fill: text,
    fillOpacity: 0.045,
    stroke: text,
    strokeWidth: 1.4,
    round: true,
    dash,
  });
}
