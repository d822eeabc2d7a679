/** Computes the walls of a partition that runs between sites. They follow the sites' outlines. */
import { ticks } from "d3-array";
import { pointAt } from "../lanes.ts";
import type { Lane, Layout, NodeId, Point, SiteArea } from "../types.ts";
import { SITE_GAP } from "./layout.ts";
import { areApart, pointsAround } from "./polygons.ts";

const wallDistanceOf = ({ radius }: SiteArea): number => radius + SITE_GAP / 2;

/**
 * Returns the sites that get a wall: every group of the partition but the largest. Returns none if
 * the partition divides a site.
 */
export function walledSitesOf(
  { sites = [] }: Layout,
  groups: readonly (readonly NodeId[])[],
): readonly SiteArea[] {
  const alone = sites.filter(({ nodeIds }) =>
    groups.some(
      (group) => group.length === nodeIds.length && group.every((id) => nodeIds.includes(id)),
    ),
  );
  if (alone.length < groups.length - 1) return [];
  return alone.toSorted((a, b) => a.nodeIds.length - b.nodeIds.length).slice(0, groups.length - 1);
}

/** Returns the dots along the part of a site's outline that faces the other nodes. */
export function siteWallDots(layout: Layout, site: SiteArea, spacing: number): readonly Point[] {
  const ring = [...layout.positions.values()];
  return pointsAround(site.corners, wallDistanceOf(site), spacing).filter(
    (dot) => !areApart(ring, [dot], layout.timerRadius),
  );
}

/** Returns the fraction of a lane at which it leaves or enters a site's wall. */
export function fractionAtSiteWall(lane: Lane, site: SiteArea, isLeaving: boolean): number {
  const isOutside = (fraction: number): boolean =>
    areApart(site.corners, [pointAt(lane, fraction)], wallDistanceOf(site));
  return ticks(0, 1, 100).find((fraction) => isOutside(fraction) === isLeaving) ?? 0.5;
}
