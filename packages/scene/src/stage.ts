/**
 * Computes the stage, which is the static part of the cluster drawing: nodes, links and the walls
 * that show partitions. The stage does not depend on the current time.
 */
import { path } from "d3-path";
import {
  canRoundTrip,
  hasObservedTerm,
  hasProcess,
  isCampaigning,
  isExcluded,
  isParticipating,
  linkKey,
  sitesOf,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import { formatNodeStatus } from "@raftarium/narration";
import { LABEL_GAP, labelBoxes, nodeBox, overlapArea, textBox, type Box } from "./boxes.ts";
import { hasOtherClients } from "./clients/rows.ts";
import { translate, vectorBetween } from "./geometry.ts";
import { laneOf, pointAt } from "./lanes.ts";
import { layoutOf } from "./layout.ts";
import { linkExceptionsOf, type LinkException } from "./link-faults.ts";
import { withSites } from "./sites/layout.ts";
import { ringOrderOf, siteMarksOf } from "./sites/marks.ts";
import { wallsOf } from "./walls.ts";
import type {
  Label,
  Layout,
  LinkMark,
  NodeId,
  NodeMark,
  NodePosition,
  Size,
  Stage,
  Term,
} from "./types.ts";

/**
 * Returns how far the line of a delayed link is bent, in pixels. The bend grows logarithmically
 * with the delay.
 */
function bendOf(delayMs: number, scale: number): number {
  if (delayMs <= 0) return 0;
  return Math.min(56, 10 + Math.log10(1 + delayMs) * 12) * Math.max(scale, 0.6);
}

/** Returns the anchor point and the alignment of a node's status. */
function labelOf(
  { timerRadius, textScale }: Layout,
  { x, y, labelSide }: NodePosition,
): Pick<NodeMark, "wordAt" | "textAnchor"> {
  const side = labelSide === "left" ? -1 : labelSide === "right" ? 1 : 0;
  const beyond =
    labelSide === "above" ? -timerRadius - 10 * textScale : timerRadius + 18 * textScale;
  const down = side === 0 ? beyond : 4 * textScale;
  return {
    wordAt: { x: x + side * (timerRadius + LABEL_GAP), y: y + down },
    textAnchor: side === 0 ? "middle" : side < 0 ? "end" : "start",
  };
}

function nodeMark(
  view: ClusterView,
  node: ClusterNode,
  layout: Layout,
  position: NodePosition,
): NodeMark {
  const { nodeId, role, health, term } = node;
  return {
    nodeId,
    role,
    health,
    term,
    hasTerm: hasObservedTerm(node),
    x: position.x,
    y: position.y,
    radius: role === "learner" ? layout.nodeRadius * 0.72 : layout.nodeRadius,
    timerRadius: layout.timerRadius,
    faint: !hasProcess(node) || health === "starting",
    excluded: isExcluded(node),
    name: String(nodeId),
    word: formatNodeStatus(node, view),
    ...labelOf(layout, position),
  };
}

function lanePath(lane: NonNullable<ReturnType<typeof laneOf>>): string {
  const drawing = path();
  drawing.moveTo(lane.from.x, lane.from.y);
  if (lane.bend === null) drawing.lineTo(lane.to.x, lane.to.y);
  else drawing.quadraticCurveTo(lane.bend.x, lane.bend.y, lane.to.x, lane.to.y);
  return drawing.toString();
}

/** Returns the latest term in which one of two nodes sends requests that the other responds to. */
function activeTermOf(view: ClusterView, a: ClusterNode, b: ClusterNode): Term | null {
  const senders = [a, b].filter((node) => node.role === "leader" || isCampaigning(node));
  const isUsed =
    senders.length > 0 && isParticipating(a) && canRoundTrip(view, a.nodeId, b.nodeId, "heartbeat");
  return isUsed ? Math.max(...senders.map(({ term }) => term)) : null;
}

/** The fractions of a lane at which its label may stand, in order of preference. */
const LABEL_FRACTIONS = [0.5, 0.35, 0.65, 0.2, 0.8];

/**
 * Chooses the candidate that covers least for each text, so that one label serves both directions
 * of a link if they have the same fault. Adds the chosen labels to `occupied`.
 */
function placeLabels(candidates: readonly Label[], occupied: Box[]): readonly Label[] {
  const coveredBy = (label: Label): number =>
    occupied.reduce((sum, box) => sum + overlapArea(box, textBox(label)), 0);
  return [...new Set(candidates.map(({ text }) => text))].map((text) => {
    const chosen = candidates
      .filter((label) => label.text === text)
      .reduce((best, label) => (coveredBy(label) < coveredBy(best) ? label : best));
    occupied.push(textBox(chosen));
    return chosen;
  });
}

function linkMark(
  view: ClusterView,
  layout: Layout,
  a: ClusterNode,
  b: ClusterNode,
  exceptions: ReadonlyMap<string, LinkException>,
  occupied: Box[],
): LinkMark {
  const candidates: Label[] = [];
  const lanes: { path: string; lossy: boolean }[] = [];
  for (const [source, target] of [
    [a.nodeId, b.nodeId],
    [b.nodeId, a.nodeId],
  ] as const) {
    const exception = exceptions.get(linkKey(source, target));
    if (exception === undefined) continue;
    const { text, delayMs, isLossy: lossy } = exception;
    const bend = bendOf(delayMs, layout.scale);
    const lane = laneOf(layout, source, target, bend);
    if (lane === null) continue;
    if (bend > 0 || lossy) lanes.push({ path: lanePath(lane), lossy });
    const straight = pointAt(laneOf(layout, source, target) ?? lane, 0.5);
    const middle = pointAt(laneOf(layout, target, source) ?? lane, 0.5);
    const { along: away } = vectorBetween(middle, straight);
    const { textScale } = layout;
    const gap = (13 + Math.abs(away.x) * text.length * 2.6) * textScale;
    for (const fraction of LABEL_FRACTIONS) {
      const { x, y } = translate(pointAt(lane, fraction), away, gap);
      candidates.push({ x, y: y + 4 * textScale, text, textScale });
    }
  }
  const from = layout.positions.get(a.nodeId) ?? layout.center;
  const to = layout.positions.get(b.nodeId) ?? layout.center;
  const { length, along } = vectorBetween(from, to);
  const rim = Math.min(layout.timerRadius + 6, length / 2);
  const cut = (source: NodeId, target: NodeId) =>
    view.links.get(linkKey(source, target))?.cut === true;
  return {
    a: a.nodeId,
    b: b.nodeId,
    from: translate(from, along, rim),
    to: translate(to, along, -rim),
    lanes,
    cutAb: cut(a.nodeId, b.nodeId),
    cutBa: cut(b.nodeId, a.nodeId),
    dead: !hasProcess(a) || !hasProcess(b),
    activeTerm: activeTermOf(view, a, b),
    labels: placeLabels(candidates, occupied),
  };
}

type Network = Omit<Stage, "nodes" | "sites">;

function networkOf(view: ClusterView, size: Size, hasClients: boolean): Network {
  const layout = withSites(layoutOf(ringOrderOf(view), size, hasClients), sitesOf(view));
  const exceptions = linkExceptionsOf(view);
  const occupied = [
    ...[...layout.positions.values()].map((position) => nodeBox(layout, position)),
    ...labelBoxes(layout),
  ];
  const links = view.nodes.flatMap((node, at) =>
    view.nodes
      .slice(at + 1)
      .map((other) => linkMark(view, layout, node, other, exceptions, occupied)),
  );
  const bends = new Map<string, number>();
  for (const [key, { delayMs }] of exceptions) {
    const bend = bendOf(delayMs, layout.scale);
    if (bend > 0) bends.set(key, bend);
  }
  return { layout, links, bends, ...wallsOf(view, layout) };
}

let last: { readonly key: readonly unknown[]; readonly network: Network } | null = null;

/**
 * Memoizes `networkOf`. In a busy cluster, nodes change on every frame but the network rarely does.
 */
function cachedNetworkOf(view: ClusterView, size: Size): Network {
  const nodeKeys = view.nodes.map(
    (node) => `${node.nodeId} ${node.health} ${node.role} ${node.term} ${isExcluded(node)}`,
  );
  const hasClients = hasOtherClients(view);
  const sizeKeys = [size.width, size.height, size.isUnlabeled, size.isStatusOnly];
  const key = [view.links, view.sites, hasClients, ...sizeKeys, ...nodeKeys];
  const isSame = last?.key.length === key.length && key.every((part, at) => part === last?.key[at]);
  if (last === null || !isSame) last = { key, network: networkOf(view, size, hasClients) };
  return last.network;
}

/** Returns the static part of the scene. */
export function stageOf(view: ClusterView, size: Size): Stage {
  const network = cachedNetworkOf(view, size);
  const { layout } = network;
  const nodes: NodeMark[] = [];
  for (const node of view.nodes) {
    const position = layout.positions.get(node.nodeId);
    if (position === undefined) continue;
    nodes.push(nodeMark(view, node, layout, position));
  }
  return { ...network, nodes, sites: siteMarksOf(view, layout) };
}
