/**
 * Lays out a ring whose nodes are grouped into sites. Each outline encloses its nodes with their
 * captions, and has a label beside it. No formula fits every layout into every size, so this module
 * tries a list of ever more compact rings, and takes the first in which nothing overlaps.
 */
import type { Site } from "@raftarium/observer";
import { cross, extent, mean } from "d3-array";
import { dotBox, labelBox, nodeBox, overlapArea, type Box } from "../boxes.ts";
import { vectorBetween } from "../geometry.ts";
import { WIDE_STAGE_WIDTH, nodeSizesOf } from "../layout.ts";
import type {
  CaptionRoom,
  LabelSide,
  Layout,
  NodePosition,
  SiteLabel,
  SiteOutline,
} from "../types.ts";
import { cornerBoxes, forceSiteLabel, placeSiteLabels } from "./labels.ts";
import { areApart, cornersOf, hullOf } from "./polygons.ts";

/** The minimum distance between two outlines, which leaves room for a partition's wall. */
export const SITE_GAP = 14;
const MARGIN = 5;
/** The height of a band above or below the ring that is left to the labels. */
const BAND = 42;
const NODE_RADIUS_MIN = 18;
/** A narrower drawing has two sites one above the other. */
const SIDE_BY_SIDE_WIDTH_MIN = 480;
const ASPECT_MAX = 2.6;

interface Ring {
  readonly nodeScale: number;
  readonly captionRoom: CaptionRoom;
  /** The fraction of the available width that the ring takes. */
  readonly widthShare: number;
  readonly bands: readonly [top: number, bottom: number];
  /** The fraction by which the nodes of one site move together. */
  readonly pull: number;
  /** True if the outermost nodes have their captions beside them. */
  readonly hasSideCaptions: boolean;
  readonly labelForms: readonly SiteLabel["form"][];
}

const ROOMIEST: Ring = {
  nodeScale: 1,
  captionRoom: { halfWidth: 80, lines: 3 },
  widthShare: 1,
  bands: [0, 0],
  pull: 0,
  hasSideCaptions: false,
  labelForms: ["wide"],
};

/** The ways to save room, with what each costs the reader. A ring takes at most one of each list. */
const CONCESSIONS: readonly (readonly (readonly [cost: number, change: Partial<Ring>])[])[] = [
  [
    [3, { nodeScale: 0.85 }],
    [11, { nodeScale: 0.7 }],
    [18, { nodeScale: 0.55 }],
  ],
  [
    [5, { captionRoom: { halfWidth: 66, lines: 3 } }],
    [9, { captionRoom: { halfWidth: 52, lines: 3 } }],
    [30, { captionRoom: { halfWidth: 40, lines: 2 } }],
    [40, { captionRoom: { halfWidth: 34, lines: 1 } }],
  ],
  [
    [1, { widthShare: 0.85 }],
    [3, { widthShare: 0.7 }],
  ],
  [
    [1, { bands: [0.6 * BAND, 0] }],
    [2, { bands: [0, BAND] }],
    [5, { bands: [BAND, BAND] }],
    [7, { bands: [BAND, 1.5 * BAND] }],
  ],
  [
    [1, { pull: 0.14 }],
    [2, { pull: 0.28 }],
  ],
  [[6, { hasSideCaptions: true }]],
  [
    [1.5, { labelForms: ["wide", "wrapped"] }],
    [60, { labelForms: ["brief"] }],
  ],
];

/** Returns all combinations of concessions, cheapest first. */
function ringsByCost(): readonly Ring[] {
  let rings = [{ ...ROOMIEST, cost: 0 }];
  for (const list of CONCESSIONS) {
    rings = rings.concat(
      cross(rings, list, (ring, [cost, change]) => ({
        ...ring,
        ...change,
        cost: ring.cost + cost,
      })),
    );
  }
  return rings.toSorted((a, b) => a.cost - b.cost);
}

/** Returns the number of places by which the ring turns clockwise, so that it looks balanced. */
function turnOf({ size, positions }: Layout, sites: readonly Site[]): number {
  const [first = 0, second = 0, third = 0] = sites.map(({ nodeIds }) => nodeIds.length);
  const firstOnTop = (1 - first) / 2;
  // Only the width decides, because the height changes between the steps of a lesson.
  if (third === 0)
    return firstOnTop - (size.width >= SIDE_BY_SIDE_WIDTH_MIN ? positions.size / 4 : 0);
  if (first !== second || second === third) return firstOnTop;
  // Five nodes keep their usual places. With more, the odd site goes to the top.
  return positions.size === 5 ? 0 : (1 + third) / 2;
}

/** Returns the positions on the unit circle, in the order of the plain ring. */
function unitPositionsOf(plain: Layout, sites: readonly Site[], ring: Ring): NodePosition[] {
  const nodeIds = [...plain.positions.keys()];
  const turn = turnOf(plain, sites);
  // Two halves of a ring would otherwise look like one group.
  const pull = ring.pull + (sites.length === 2 ? 0.14 : 0);
  return nodeIds.map((nodeId, at) => {
    const neighbors = sites.find((site) => site.nodeIds.includes(nodeId))?.nodeIds ?? [nodeId];
    const middle = mean(neighbors, (id) => nodeIds.indexOf(id))!;
    const angle = (2 * Math.PI * (at + turn + (middle - at) * pull)) / nodeIds.length;
    const [x, y] = [Math.sin(angle), -Math.cos(angle)];
    const beside: LabelSide = x < 0 ? "left" : "right";
    const stacked: LabelSide = y < -0.1 ? "above" : "below";
    return {
      nodeId,
      x,
      y,
      labelSide: ring.hasSideCaptions && Math.abs(x) > 0.3 ? beside : stacked,
    };
  });
}

/** Returns the padded box around a node and its caption. */
function cellOf(layout: Layout, position: NodePosition): Box {
  const corners = [nodeBox(layout, position), labelBox(layout, position)].flatMap(cornersOf);
  const [left = 0, right = 0] = extent(corners, ({ x }) => x);
  const [top = 0, bottom = 0] = extent(corners, ({ y }) => y);
  const padding = 1 + 9 * layout.scale;
  return {
    x: (left + right) / 2,
    y: (top + bottom) / 2,
    halfWidth: (right - left) / 2 + padding,
    halfHeight: (bottom - top) / 2 + padding,
  };
}

/** A node's coordinate on the unit circle, and the span of its cell relative to the node. */
type Span = readonly [unit: number, from: number, to: number];

/** Returns the largest semi-axis with which all cells fit into `length`. */
function semiAxisOf(spans: readonly Span[], length: number): number {
  const limits = cross(spans, spans, ([low, from], [high, , to]) =>
    high - low > 0.01 ? (length - (to - from)) / (high - low) : length,
  );
  return Math.max(1, Math.min(...limits));
}

/** Returns the middle of all cells, relative to the ring's center. */
function middleOf(spans: readonly Span[], semiAxis: number): number {
  const ends = spans.flatMap(([unit, from, to]) => [unit * semiAxis + from, unit * semiAxis + to]);
  return (Math.min(...ends) + Math.max(...ends)) / 2;
}

function ringLayoutOf(plain: Layout, sites: readonly Site[], ring: Ring): Layout {
  const { size, nodeRadius, hasColumn, clients } = plain;
  const { nodeScale, captionRoom } = ring;
  const sized: Layout = {
    ...plain,
    ...nodeSizesOf(Math.max(nodeRadius * nodeScale, Math.min(nodeRadius, NODE_RADIUS_MIN))),
    textScale: Math.max(1, plain.textScale * nodeScale),
    captionRoom:
      size.isStatusOnly === true
        ? { halfWidth: Math.min(captionRoom.halfWidth, 60), lines: 1 }
        : captionRoom,
  };
  const units = unitPositionsOf(plain, sites, ring);
  const cells = units.map((unit) => ({ unit, ...cellOf(sized, { ...unit, x: 0, y: 0 }) }));
  const across = cells.map(({ unit, x, halfWidth: half }): Span => [unit.x, x - half, x + half]);
  const down = cells.map(({ unit, y, halfHeight: half }): Span => [unit.y, y - half, y + half]);
  const left = hasColumn ? clients.x + SITE_GAP : 0;
  const margin = size.width < WIDE_STAGE_WIDTH ? MARGIN : 4 * MARGIN;
  const [top, bottom] = [ring.bands[0], Math.max(ring.bands[1], margin / 2)];
  const freeX = semiAxisOf(across, size.width - left - 2 * margin);
  const ringY = Math.min(semiAxisOf(down, size.height - top - bottom - 2 * MARGIN), 2 * freeX);
  const ringX = Math.min(freeX, ASPECT_MAX * ringY) * ring.widthShare;
  const center = {
    x: (left + size.width) / 2 - middleOf(across, ringX),
    y: (top + size.height - bottom) / 2 - middleOf(down, ringY),
  };
  const positions = new Map(
    units.map((unit) => [
      unit.nodeId,
      { ...unit, x: center.x + unit.x * ringX, y: center.y + unit.y * ringY },
    ]),
  );
  return { ...sized, center, ringX, ringY, positions };
}

function outlineOf(layout: Layout, site: Site): SiteOutline {
  // A narrow caption needs the corners of its cell.
  const isNarrow = layout.captionRoom!.halfWidth <= 60;
  const radius = isNarrow ? 0.6 * layout.timerRadius : layout.timerRadius + 5;
  const corners = site.nodeIds.flatMap((nodeId) => {
    const { x, y, halfWidth, halfHeight } = cellOf(layout, layout.positions.get(nodeId)!);
    return cornersOf({ x, y, halfWidth: halfWidth - radius, halfHeight: halfHeight - radius });
  });
  return { ...site, corners: hullOf(corners), radius };
}

/** Returns true if captions cover nothing, and every link has room for a message. */
function hasRoomForNodes(layout: Layout): boolean {
  const { timerRadius } = layout;
  const nodes = [...layout.positions.values()];
  return nodes.every((node, at) => {
    const others = nodes.filter((other) => other !== node);
    const caption = labelBox(layout, node);
    const bypass = [nodes.at(at - 1)!, nodes[(at + 1) % nodes.length]!];
    return (
      others.every(
        (other) =>
          vectorBetween(node, other).length > 2.6 * timerRadius + 12 &&
          overlapArea(caption, nodeBox(layout, other)) === 0 &&
          overlapArea(caption, labelBox(layout, other)) === 0,
      ) &&
      (others.length === 0 || areApart(bypass, [node], timerRadius + 4))
    );
  });
}

function hasRoomForOutlines(layout: Layout, outlines: readonly SiteOutline[]): boolean {
  const controls = cornerBoxes(layout);
  return outlines.every(
    ({ corners, radius }, at) =>
      outlines
        .slice(at + 1)
        .every((other) => areApart(corners, other.corners, 2 * radius + SITE_GAP)) &&
      controls.every((box) => areApart(corners, cornersOf(box), radius + 2)),
  );
}

function search(plain: Layout, sites: readonly Site[]): Layout {
  for (const ring of ringsByCost()) {
    const layout = ringLayoutOf(plain, sites, ring);
    if (!hasRoomForNodes(layout)) continue;
    const outlines = sites.map((site) => outlineOf(layout, site));
    if (!hasRoomForOutlines(layout, outlines)) continue;
    const areas = placeSiteLabels(layout, outlines, ring.labelForms);
    if (areas !== null) return { ...layout, sites: areas };
  }
  return withTightOutlines(plain, sites);
}

/** Keeps the plain ring, and outlines only its nodes. Captions then interrupt the outlines. */
function withTightOutlines(plain: Layout, sites: readonly Site[]): Layout {
  const outlines = sites.map((site): SiteOutline => {
    const centers = site.nodeIds.map((nodeId) => dotBox(plain.positions.get(nodeId)!));
    return { ...site, corners: hullOf(centers.flatMap(cornersOf)), radius: plain.timerRadius + 1 };
  });
  const areas = placeSiteLabels(plain, outlines, ["brief"]);
  return { ...plain, sites: areas ?? outlines.map((site) => forceSiteLabel(plain, site)) };
}

/** The page, a walkthrough and a video can each need a layout in the same frame. */
const CACHE_SIZE = 8;
const cache = new Map<string, Layout>();

/**
 * Rearranges a plain ring so that it has room for the sites.
 * @param plain a layout in which the nodes of each site are adjacent.
 */
export function withSites(plain: Layout, allSites: readonly Site[]): Layout {
  // During a membership change, a site can list a node that the view lacks.
  const sites = allSites
    .map(({ name, nodeIds }) => ({
      name,
      nodeIds: nodeIds.filter((id) => plain.positions.has(id)),
    }))
    .filter(({ nodeIds }) => nodeIds.length > 0);
  if (sites.length === 0 || plain.size.width === 0) return plain;
  const key = JSON.stringify([plain.size, plain.hasColumn, [...plain.positions.keys()], sites]);
  const layout = cache.get(key) ?? search(plain, sites);
  if (cache.size >= CACHE_SIZE) cache.clear();
  cache.set(key, layout);
  return layout;
}
