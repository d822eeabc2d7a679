/**
 * Computes the dotted walls that show cut links. An isolated node gets an arc, a partition into
 * groups gets straight walls between them, and any other cut gets a short wall across one or both
 * lanes. A site that is cut off gets a wall along its outline.
 */
import { isCut, linkKey, partitionGroups, type ClusterView } from "@raftarium/observer";
import { mean } from "d3-array";
import { dotBox, isInsideDrawing, labelBoxes, overlapArea } from "./boxes.ts";
import { translate, vectorBetween, interpolate } from "./geometry.ts";
import { fractionEnteringCircle, fractionCrossingLine, laneOf, pointAt } from "./lanes.ts";
import { fractionAtSiteWall, siteWallDots, walledSitesOf } from "./sites/walls.ts";
import type { Lane, Layout, NodeId, Point, Stage, WallMark } from "./types.ts";
import { placeWallLabels } from "./wall-label.ts";

/** The distance between the dots of the line that marks a cut link, in pixels. */
const DOT_GAP = 6.5;

function dotsAlong(from: Point, to: Point): readonly Point[] {
  const count = Math.max(2, Math.round(vectorBetween(from, to).length / DOT_GAP) + 1);
  return Array.from({ length: count }, (_, at) => interpolate(from, to, at / (count - 1)));
}

/** Returns the dots that lie inside the drawing and cover no label. */
function visibleDots(layout: Layout, dots: readonly Point[]): readonly Point[] {
  const labels = labelBoxes(layout);
  return dots.filter((dot) => {
    const box = dotBox(dot);
    return isInsideDrawing(layout, box) && labels.every((label) => overlapArea(box, label) === 0);
  });
}

/** Returns a wall that separates nodes. `placeWallLabels` moves its label off the wall's end. */
function partitionWall(layout: Layout, key: string, allDots: readonly Point[]): WallMark {
  const dots = visibleDots(layout, allDots);
  return { key, dots, label: dots[0] === undefined ? null : { ...dots[0], text: "cut off" } };
}

/** Reduces the radius of an isolated node's wall until it passes in front of the nearest node. */
function isolationRadius(layout: Layout, nodeId: NodeId, radiusMax: number): number {
  const position = layout.positions.get(nodeId)!;
  const others = [...layout.positions.values()].filter((other) => other !== position);
  const distance = Math.min(...others.map((other) => vectorBetween(position, other).length));
  return Math.min(radiusMax, Math.max(distance / 2, distance - layout.timerRadius - DOT_GAP));
}

/**
 * Returns the arc-shaped barrier in front of an isolated node. It spans the directions to all other
 * nodes.
 */
function isolationWall(layout: Layout, nodeId: NodeId, radiusMax: number): WallMark | null {
  const position = layout.positions.get(nodeId);
  if (position === undefined) return null;
  const radius = isolationRadius(layout, nodeId, radiusMax);
  const middle = Math.atan2(layout.center.y - position.y, layout.center.x - position.x);
  let half = 0.5;
  for (const other of layout.positions.values()) {
    if (other.nodeId === nodeId) continue;
    const turn = Math.atan2(other.y - position.y, other.x - position.x) - middle;
    half = Math.max(half, Math.abs(Math.atan2(Math.sin(turn), Math.cos(turn))));
  }
  half = Math.min(half + 0.35, 2.2);
  const count = Math.max(3, Math.round((2 * half * radius) / DOT_GAP));
  const dots = Array.from({ length: count }, (_, at) => {
    const angle = middle - half + (2 * half * at) / (count - 1);
    return { x: position.x + Math.cos(angle) * radius, y: position.y + Math.sin(angle) * radius };
  });
  return partitionWall(layout, `alone-${nodeId}`, dots);
}

/**
 * Returns the midpoints between adjacent nodes that are in different groups. A contiguous group has
 * two such gaps.
 */
function gapsOf(layout: Layout, groups: readonly (readonly NodeId[])[]): readonly Point[] {
  const positions = [...layout.positions.values()];
  const groupOf = (nodeId: NodeId) => groups.findIndex((group) => group.includes(nodeId));
  const gaps: Point[] = [];
  positions.forEach((position, at) => {
    const next = positions[(at + 1) % positions.length];
    if (next === undefined || groupOf(position.nodeId) === groupOf(next.nodeId)) return;
    gaps.push(interpolate(position, next, 0.5));
  });
  return gaps;
}

type Segment = readonly [Point, Point];

/**
 * Returns the borders between the groups: one straight line for two groups, and otherwise a spoke
 * through each gap. Returns none unless the nodes of each group are adjacent on the ring.
 */
function bordersOf(
  layout: Layout,
  groups: readonly (readonly NodeId[])[],
  overhang: number,
): readonly Segment[] {
  const gaps = gapsOf(layout, groups);
  if (gaps.length !== groups.length) return [];
  const hub = { x: mean(gaps, ({ x }) => x)!, y: mean(gaps, ({ y }) => y)! };
  const ends = gaps.map((gap) => translate(gap, vectorBetween(hub, gap).along, overhang));
  return ends.length === 2 ? [[ends[0]!, ends[1]!]] : ends.map((end) => [end, hub]);
}

/** Returns the fraction of a lane at which it meets the first of the borders. */
function firstCrossing(lane: Lane, borders: readonly Segment[]): number {
  const fractions = borders.flatMap(([from, to]) => {
    const fraction = fractionCrossingLine(lane, from, to);
    if (fraction === null) return [];
    // `fractionCrossingLine` treats the border as an infinite line, so check that the crossing is
    // between the border's ends.
    const isOnBorder =
      vectorBetween(from, pointAt(lane, fraction)).length <= vectorBetween(from, to).length + 1;
    return isOnBorder ? [fraction] : [];
  });
  return fractions.length === 0 ? 0.5 : Math.min(...fractions);
}

/** Returns a short barrier across one or both directions of a link. */
function laneWall(layout: Layout, source: NodeId, target: NodeId, both: boolean): WallMark | null {
  const lane = laneOf(layout, source, target);
  if (lane === null) return null;
  const at = pointAt(lane, both ? 0.5 : 0.68);
  const { aside } = vectorBetween(lane.from, lane.to);
  const offset = 7 * Math.max(layout.scale, 0.6);
  const [near, far] = both ? [-offset - 22, 22 - offset] : [-offset + 1, 27];
  const dots = dotsAlong(translate(at, aside, near), translate(at, aside, far));
  const beside = { x: at.x + aside.x * 56, y: at.y + aside.y * 38 + 4, text: "one way" };
  const label = both ? null : beside;
  return { key: `cut-${source}-${target}`, dots, label };
}

export function wallsOf(view: ClusterView, layout: Layout): Pick<Stage, "walls" | "stops"> {
  const walls: WallMark[] = [];
  const stops = new Map<string, number>();
  const nodeIds = view.nodes.map((node) => node.nodeId);
  const groups = partitionGroups(nodeIds, view.links);
  const isSevered = (source: NodeId, target: NodeId): boolean =>
    isCut(view.links.get(linkKey(source, target)));
  const alone = groups.filter((group) => group.length === 1 && view.nodes.length > 1);
  const together = groups.filter((group) => group.length > 1);
  const groupOf = (nodeId: NodeId) => groups.findIndex((group) => group.includes(nodeId));
  const radius = layout.timerRadius + 34 * Math.max(layout.scale, 0.7);

  const sites = walledSitesOf(layout, groups);
  for (const site of sites) {
    // The site's own label says that it is cut off.
    const dots = visibleDots(layout, siteWallDots(layout, site, DOT_GAP));
    walls.push({ key: `site-${site.name}`, dots, label: null });
  }
  const borders =
    sites.length === 0 && together.length > 1 ? bordersOf(layout, groups, radius) : [];
  for (const [at, border] of borders.entries()) {
    const wall = partitionWall(
      layout,
      borders.length === 1 ? "groups" : `groups-${at}`,
      dotsAlong(...border),
    );
    walls.push(at === 0 ? wall : { ...wall, label: null });
  }
  const isolated = walls.length === 0 ? alone.flat() : [];
  for (const nodeId of isolated) {
    const wall = isolationWall(layout, nodeId, radius);
    if (wall !== null) walls.push(wall);
  }

  for (const source of layout.positions.keys()) {
    for (const target of layout.positions.keys()) {
      if (source === target || !isSevered(source, target)) continue;
      const lane = laneOf(layout, source, target);
      if (lane === null) continue;
      const key = linkKey(source, target);
      const apart = groupOf(source) !== groupOf(target);
      const left = sites.find((site) => site.nodeIds.includes(source));
      const walled = left ?? sites.find((site) => site.nodeIds.includes(target));
      if (apart && walled !== undefined) {
        stops.set(key, fractionAtSiteWall(lane, walled, walled === left));
        continue;
      }
      if (apart && borders.length > 0) {
        stops.set(key, firstCrossing(lane, borders));
        continue;
      }
      const isolatedId = apart ? isolated.find((id) => id === target || id === source) : undefined;
      if (isolatedId !== undefined) {
        // A message from the isolated node is drawn stopping at the same distance from that node as
        // a message to it.
        const inwards = isolatedId === target ? lane : laneOf(layout, target, source);
        const wallRadius = isolationRadius(layout, isolatedId, radius);
        const near =
          inwards && fractionEnteringCircle(inwards, layout.positions.get(isolatedId)!, wallRadius);
        stops.set(key, near === null ? 0.5 : isolatedId === target ? near : 1 - near);
        continue;
      }
      const both = isSevered(target, source);
      stops.set(key, both ? 0.5 : 0.68);
      if (both && source > target) continue;
      const wall = laneWall(layout, source, target, both);
      if (wall !== null) walls.push(wall);
    }
  }
  return { walls: placeWallLabels(layout, walls), stops };
}
