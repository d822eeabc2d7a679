/**
 * Derives the periods in which nodes were down or paused or links were cut, for display with a
 * history.
 */
import type { FaultBand } from "@raftarium/linearizability";
import {
  linksByKey,
  partitionGroups,
  type LinkView,
  type Observation,
  type ObservationBody,
} from "@raftarium/observer";

const CUTS_NAMED_MAX = 12;

const HEALTH_LABELS: Readonly<Record<string, string>> = {
  crashed: "killed",
  paused: "paused",
  stopped: "stopped",
};

/**
 * Formats cut links as "cut: 1, 2 | 3, 4, 5" for a partition, or else as "cut: 1→2". Returns "" if
 * no link is cut.
 */
function formatCuts(links: readonly LinkView[], nodeIds: readonly number[]): string {
  const cuts = links.filter(({ cut }) => cut);
  if (cuts.length === 0) return "";
  const groups = partitionGroups(nodeIds, linksByKey(cuts));
  const groupOf = (nodeId: number) => groups.find((group) => group.includes(nodeId));
  if (cuts.every(({ source, target }) => groupOf(source) !== groupOf(target))) {
    return `cut: ${groups.map((group) => group.join(", ")).join(" | ")}`;
  }
  const named = cuts.slice(0, CUTS_NAMED_MAX).map(({ source, target }) => `${source}→${target}`);
  return `cut: ${named.join(", ")}${cuts.length > named.length ? ", …" : ""}`;
}

/**
 * Returns the label of the fault that an observation reports. Returns "" if it reports the end of a
 * fault, and null if it is not about a fault.
 */
function labelOf(
  nodeId: number,
  body: ObservationBody,
  nodeIds: ReadonlySet<number>,
): string | null {
  if (body.kind === "health-changed") {
    const healthLabel = HEALTH_LABELS[body.health];
    return healthLabel === undefined ? "" : `node ${nodeId} ${healthLabel}`;
  }
  if (body.kind !== "links-changed") return null;
  const sorted = [...nodeIds].toSorted((a, b) => a - b);
  return formatCuts(body.links, sorted);
}

export function faultPeriodsOf(
  observations: readonly Observation[],
  timeOf: (timeUs: number) => number,
): readonly FaultBand[] {
  const bands: FaultBand[] = [];
  const open = new Map<number, { label: string; from: number }>();
  const nodeIds = new Set<number>();
  for (const { nodeId, timeUs, body } of observations) {
    if (body.kind === "node-removed") nodeIds.delete(nodeId);
    else if (nodeId > 0) nodeIds.add(nodeId);
    const label = labelOf(nodeId, body, nodeIds);
    const before = open.get(nodeId);
    if (label === null || label === before?.label) continue;
    const time = Math.max(0, timeOf(timeUs));
    if (before !== undefined) bands.push({ ...before, to: time });
    open.delete(nodeId);
    if (label !== "") open.set(nodeId, { label, from: time });
  }
  for (const band of open.values()) bands.push({ ...band, to: null });
  return bands;
}
