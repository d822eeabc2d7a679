/**
 * The clock that labels moments. A simulation and its recording show cluster time, which is the same
 * for everyone, whatever their speed and pauses. Other sources show the time since their start.
 */
import type { AppServices } from "../state/hooks.ts";
import { formatClock } from "./format.ts";

function showsClusterTime({ timeline, simulation }: AppServices): boolean {
  return simulation !== null || timeline.recording().availability.hasVirtualClock;
}

export function readClockUs(services: AppServices, atUs: number): number {
  const recording = services.timeline.recording();
  if (!showsClusterTime(services)) return atUs - recording.startUs();
  return Math.round(recording.availability.instantAt(atUs).clusterMs * 1000);
}

export function formatMoment(services: AppServices, atUs: number): string {
  return formatClock(readClockUs(services, atUs), showsClusterTime(services) ? 3 : 1);
}
