/** Describes the sites (data centers) of a cluster, and the latency that they give each link. */
import type { NodeId } from "@raftarium/raft";
import type { LinkFault, SitePlacement } from "../observation.ts";
import type { ClusterView } from "../view.ts";
import { SLOW_MOTION_DELAY_MS } from "./timing.ts";

export const SITE_NAMES: readonly string[] = ["A", "B", "C"];
/** The one-way latency between two nodes of one site. */
const WITHIN_SITE_MS = 1;

export interface Site {
  readonly name: string;
  readonly nodeIds: readonly NodeId[];
}

/** Returns the sites that have a node. The list is empty unless the user has chosen a layout. */
export function sitesOf({ sites }: Pick<ClusterView, "sites">): readonly Site[] {
  return (sites?.groups ?? [])
    .map(({ nodeIds }, index) => ({ name: SITE_NAMES[index] ?? `${index + 1}`, nodeIds }))
    .filter(({ nodeIds }) => nodeIds.length > 0);
}

export function siteOf(view: Pick<ClusterView, "sites">, nodeId: NodeId): Site | undefined {
  return sitesOf(view).find(({ nodeIds }) => nodeIds.includes(nodeId));
}

/** Returns the one-way latency between two nodes, in cluster time. */
export function siteLatencyMs(sites: SitePlacement, source: NodeId, target: NodeId): number {
  const own = sites.groups.find(({ nodeIds }) => nodeIds.includes(source));
  return own?.nodeIds.includes(target) === true ? WITHIN_SITE_MS : sites.roundTripMs / 2;
}

export type LatencySettings = Pick<ClusterView, "sites" | "speed" | "extraDelayMs">;

/**
 * Returns the one-way latency of a Raft message on a link without faults. Sites replace the delays
 * that only make messages visible, so that a request takes as long as between real data centers.
 */
export function baseLatencyMs(settings: LatencySettings, source: NodeId, target: NodeId): number {
  const { sites, speed, extraDelayMs = 0 } = settings;
  if (sites !== undefined) return siteLatencyMs(sites, source, target);
  return extraDelayMs + (speed < 1 ? SLOW_MOTION_DELAY_MS : 0);
}

/**
 * Returns the delay and the jitter of a forwarded request or its response. Neither is a Raft
 * message, so slow motion's delays and faults of certain message kinds do not apply.
 */
export function relayDelayOf(
  sites: SitePlacement | undefined,
  fault: LinkFault | undefined,
  source: NodeId,
  target: NodeId,
): Pick<LinkFault, "delayMs" | "jitterMs"> {
  const { delayMs = 0, jitterMs = 0 } = fault?.messageKinds.length === 0 ? fault : {};
  const distanceMs = sites === undefined ? 0 : siteLatencyMs(sites, source, target);
  return { delayMs: delayMs + distanceMs, jitterMs };
}
