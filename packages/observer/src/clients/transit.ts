/** Estimates how far a forwarded request, or its response, has traveled on a delayed link. */
import type { NodeId } from "@raftarium/raft";
import { relayDelayOf } from "../settings/sites.ts";
import { linkKey, type ClusterView, type RelayTransit } from "../view.ts";

export type TransitSettings = Pick<ClusterView, "links" | "sites" | "speed" | "frozen">;

/** Returns a transit that begins at `atUs`, or undefined if the link has no delay. */
export function beginTransit(
  { links, sites }: TransitSettings,
  source: NodeId,
  target: NodeId,
  atUs: number,
): RelayTransit | undefined {
  const fault = links.get(linkKey(source, target));
  const { delayMs, jitterMs } = relayDelayOf(sites, fault, source, target);
  const durationUs = (delayMs + jitterMs) * 1000;
  return durationUs === 0 ? undefined : { durationUs, atUs, fraction: 0 };
}

/** Returns the fraction of the link that is behind the request or response at `timeUs`. */
export function transitFractionAt(
  { speed, frozen }: TransitSettings,
  { durationUs, atUs, fraction }: RelayTransit,
  timeUs: number,
): number {
  const passedUs = frozen ? 0 : Math.max(0, timeUs - atUs) * speed;
  return Math.min(1, fraction + passedUs / durationUs);
}
