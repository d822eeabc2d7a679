/** Computes what each site's label says, and draws the outlines and the labels. */
import { formatDuration } from "@raftarium/narration";
import {
  hasProcess,
  isCut,
  linkKey,
  predictedPutMs,
  sitesOf,
  type ClusterView,
  type Site,
} from "@raftarium/observer";
import { LINE_HEIGHT } from "../layout.ts";
import { roundedHullPath } from "../outlines.ts";
import type { Palette } from "../palette.ts";
import type { Font, Pen } from "../pen.ts";
import type { Layout, NodeId, SiteArea, SiteMark } from "../types.ts";

/** Below this distance, the disks and the links within a site decide how long a put takes. */
const PREDICTED_MS_MIN = 5;

/** Returns the node ids in the order of the ring, on which the nodes of a site are adjacent. */
export function ringOrderOf(view: ClusterView): readonly NodeId[] {
  const nodeIds = view.nodes.map(({ nodeId }) => nodeId);
  const placed = sitesOf(view).flatMap((site) => site.nodeIds.filter((id) => nodeIds.includes(id)));
  return [...new Set([...placed, ...nodeIds])];
}

/** Returns true if all links between a site and the other nodes are cut in both directions. */
export function isSiteCutOff({ nodes, links }: ClusterView, { nodeIds }: Site): boolean {
  const keys = nodes
    .filter(({ nodeId }) => !nodeIds.includes(nodeId))
    .flatMap(({ nodeId }) => nodeIds.flatMap((id) => [linkKey(id, nodeId), linkKey(nodeId, id)]));
  return keys.length > 0 && keys.every((key) => isCut(links.get(key)));
}

/** Names the distance between the sites. Returns an empty string without sites. */
export function formatRoundTrip({ sites }: ClusterView): string {
  return sites === undefined
    ? ""
    : `Round trip between sites: ${formatDuration(sites.roundTripMs)}`;
}

function statusLinesOf(view: ClusterView, site: SiteArea): readonly string[] {
  const nodes = view.nodes.filter(({ nodeId }) => site.nodeIds.includes(nodeId));
  if (!nodes.some(hasProcess))
    return [nodes.every(({ health }) => health === "crashed") ? "crashed" : "down"];
  // A site with a quorum of its own accepts puts even while it is cut off.
  const putMs = predictedPutMs(view, site);
  if (putMs === null) return isSiteCutOff(view, site) ? ["cut off"] : [];
  const duration = putMs < PREDICTED_MS_MIN ? "a few ms" : formatDuration(putMs);
  const lines = {
    wide: [`a put here takes ${duration}`],
    // The space keeps the words apart for screen readers and for searches.
    wrapped: ["a put here ", `takes ${duration}`],
    brief: [duration],
  };
  return lines[site.label.form];
}

export function siteMarksOf(
  view: ClusterView,
  { sites = [], textScale }: Layout,
): readonly SiteMark[] {
  return sites.map((site) => ({ ...site, textScale, status: statusLinesOf(view, site) }));
}

export function drawSiteOutline(pen: Pen, { corners, radius }: SiteMark, { muted }: Palette): void {
  pen.path("site-outline", roundedHullPath(corners, radius), { stroke: muted, opacity: 0.8 });
}

/** Draws a site's tint and label. Call it last, so that the halos of captions are tinted too. */
export function drawSiteOverlay(pen: Pen, mark: SiteMark, { text }: Palette): void {
  const { name, status, textScale, label, corners, radius } = mark;
  pen.path("site-tint", roundedHullPath(corners, radius), { fill: text, fillOpacity: 0.035 });
  const { anchor, halfWidth, halfHeight } = label;
  const x = label.x + { start: 2 - halfWidth, middle: 0, end: halfWidth - 2 }[anchor];
  const y = label.y - halfHeight + 12 * textScale;
  const title: Font = { family: "sans", size: 14 * textScale, weight: 600, anchor };
  pen.text("site-name", { x, y }, `Site ${name}`, title, { fill: text });
  const font: Font = { ...title, size: 12 * textScale, weight: 450 };
  for (const [row, line] of status.entries()) {
    const at = { x, y: y + (row + 1) * LINE_HEIGHT * textScale + 1 };
    pen.text("site-status", at, line, font, { fill: text });
  }
}
