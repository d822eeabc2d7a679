/** Places each site's label next to its outline, where it covers nothing. */
import { least, mean, sum } from "d3-array";
import {
  controlBoxes,
  isInsideDrawing,
  labelBox,
  nodeBox,
  overlapArea,
  type Box,
} from "../boxes.ts";
import { LINE_HEIGHT, WIDE_STAGE_WIDTH } from "../layout.ts";
import type { Layout, Point, SiteArea, SiteLabel, SiteOutline } from "../types.ts";
import { areApart, cornersOf, hullOf, pointsAround } from "./polygons.ts";

/** The room for a label's longest text, so that the label stays in place when its text changes. */
const FORMS: Record<SiteLabel["form"], { readonly width: number; readonly lines: number }> = {
  wide: { width: 150, lines: 2 },
  wrapped: { width: 88, lines: 3 },
  brief: { width: 56, lines: 2 },
};
/** A label is nearer to its own outline than to any other. */
const [OWN_GAP, OTHER_GAP] = [7, 16];

/** Returns the boxes in the drawing's corners in which the web UI shows controls and notices. */
export function cornerBoxes(layout: Layout): readonly Box[] {
  const { width, height, isStatusOnly } = layout.size;
  // A lesson has these outside its drawing.
  if (isStatusOnly === true) return [];
  return [
    ...controlBoxes(layout).filter(({ y }) => y === 0 || y === height),
    { x: 0, y: 0, halfWidth: 130, halfHeight: 42 },
    ...(width < WIDE_STAGE_WIDTH ? [] : [{ x: 0, y: 0, halfWidth: 245, halfHeight: 16 }]),
  ];
}

function centerOf({ corners }: SiteOutline): Point {
  return { x: mean(corners, ({ x }) => x)!, y: mean(corners, ({ y }) => y)! };
}

/** Returns the angle between a site and a point, as seen from the center of the ring. */
function angleFrom({ center, ringX, ringY }: Layout, site: SiteOutline, point: Point): number {
  const angleOf = ({ x, y }: Point): number =>
    Math.atan2((y - center.y) * ringX, (x - center.x) * ringY);
  return Math.acos(Math.cos(angleOf(point) - angleOf(centerOf(site))));
}

/** Returns the positions around an outline at which a label lies inside the drawing. */
function candidatesFor(layout: Layout, site: SiteOutline, form: SiteLabel["form"]): SiteLabel[] {
  const halfWidth = (FORMS[form].width * layout.textScale) / 2;
  const halfHeight = (FORMS[form].lines * LINE_HEIGHT * layout.textScale) / 2;
  const grown = hullOf(site.corners.flatMap((at) => cornersOf({ ...at, halfWidth, halfHeight })));
  const margin = layout.size.width < WIDE_STAGE_WIDTH ? 1 : 8;
  const middle = centerOf(site).x;
  return pointsAround(grown, site.radius + OWN_GAP, 12)
    .map(({ x, y }): SiteLabel => {
      const side = x > middle ? "start" : "end";
      const anchor = Math.abs(x - middle) < halfWidth ? "middle" : side;
      return { x, y, halfWidth, halfHeight, form, anchor };
    })
    .filter((label) => isInsideDrawing(layout, { ...label, halfWidth: halfWidth + margin }));
}

/**
 * Gives each site a label in one of the given forms. Returns null if a site has no
 * room for any of them.
 */
export function placeSiteLabels(
  layout: Layout,
  outlines: readonly SiteOutline[],
  forms: readonly SiteLabel["form"][],
): readonly SiteArea[] | null {
  const ring = [...layout.positions.values()];
  const taken = [...cornerBoxes(layout), ...ring.map((node) => labelBox(layout, node))];
  const areas: SiteArea[] = [];
  for (const site of outlines) {
    // A label beyond the site's own sector of the ring would seem to name a neighbor.
    const angleMax = Math.max((0.85 * Math.PI * site.nodeIds.length) / ring.length, 0.65);
    const avoidsOthers = (label: Box, gap: number): boolean =>
      outlines.every(
        (other) => other === site || areApart(other.corners, cornersOf(label), other.radius + gap),
      );
    const isFree = (label: Box): boolean =>
      angleFrom(layout, site, label) < angleMax &&
      taken.every((other) => overlapArea(label, other) === 0) &&
      areApart(ring, cornersOf(label), OTHER_GAP) &&
      avoidsOthers(label, OTHER_GAP);
    const costOf = (label: SiteLabel): number =>
      angleFrom(layout, site, label) +
      (label.form === "wrapped" ? 0.5 : 0) +
      (avoidsOthers(label, 2 * OTHER_GAP) ? 0 : 0.4);
    const label = least(
      forms.flatMap((form) => candidatesFor(layout, site, form)).filter(isFree),
      costOf,
    );
    if (label === undefined) return null;
    taken.push({
      ...label,
      halfWidth: label.halfWidth + OTHER_GAP,
      halfHeight: label.halfHeight + OTHER_GAP,
    });
    areas.push({ ...site, label });
  }
  return areas;
}

/** Keeps a site's menu reachable in a drawing that has no free room for its label. */
export function forceSiteLabel(layout: Layout, site: SiteOutline): SiteArea {
  const taken = [...layout.positions.values()].flatMap((node) => [
    nodeBox(layout, node),
    labelBox(layout, node),
  ]);
  // A covered pixel costs more than a label that is off the middle of its site.
  const label = least(
    candidatesFor(layout, site, "brief"),
    (each) => angleFrom(layout, site, each) + sum(taken, (box) => overlapArea(each, box)),
  );
  const box = { ...centerOf(site), halfWidth: FORMS.brief.width / 2, halfHeight: LINE_HEIGHT };
  return { ...site, label: label ?? { ...box, form: "brief", anchor: "middle" } };
}
