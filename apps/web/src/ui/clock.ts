/**
 * The clock that labels moments. A simulation shows cluster time, which is the same for everyone who
 * opens its link, whatever their speed and pauses. Other sources show the time since their start.
 */
import type { AppServices } from "../state/hooks.ts";
import { formatClock } from "./format.ts";

export function readClockUs({ timeline, simulation }: AppServices, atUs: number): number {
  const recording = timeline.recording();
  if (simulation === null) return atUs - recording.startUs();
  return Math.round(recording.availability.instantAt(atUs).clusterMs * 1000);
}

export function formatMoment(services: AppServices, atUs: number): string {
  return formatClock(readClockUs(services, atUs), services.simulation === null ? 1 : 3);
}
