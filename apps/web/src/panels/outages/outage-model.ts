/** Selects the measured outage and the puts that the Outages tab and its saved picture show. */
import {
  annotateOutage,
  describeWriterWait,
  formatDuration,
  formatIncident,
} from "@raftarium/narration";
import { measureOutage } from "@raftarium/observer";
import type { AvailabilityHistory, Outage, TimedFault } from "@raftarium/observer";
import { max } from "d3";
import type { TimelineState } from "../../state/notifier.ts";
import type { UiRecording } from "../../state/recording.ts";
import type { OutageChoice } from "./outage-link.tsx";

/** The plot spans at least this much cluster time, and at least this much of the viewer's time. */
const WINDOW_MS = { cluster: 5000, viewer: 15_000 };
/** The cluster time that stays visible after the last put, fault or outage. */
const TRAILING_MS = 1000;

export function selectOutage(
  history: AvailabilityHistory,
  { view, seekUs, nowUs }: TimelineState,
  choice: OutageChoice | null,
) {
  // A cluster without a running node reports nothing, but its outage grows.
  const now = history.instantAt(seekUs ?? nowUs);
  const outages = history.outagesAt(seekUs ?? view.timeUs);
  const newest = outages.at(-1);
  const chosen = outages.find(
    ({ start }) => start === choice?.chosen && newest?.start === choice.newest,
  );
  const shown = chosen ?? newest;
  const notes = shown ? [annotateOutage(shown), describeWriterWait(shown, history, now.atUs)] : [];
  return {
    now,
    outages,
    newest,
    chosen,
    shown,
    note: notes.filter((note) => note !== null).join(" "),
  };
}

/** Returns the newest period in which something happened, or an earlier one that has `focusMs`. */
function chooseWindow(
  { outages, faults, puts }: AvailabilityHistory,
  { nowMs, speed, focusMs }: Readonly<Record<"nowMs" | "speed" | "focusMs", number>>,
): readonly [number, number] {
  const widthMs = Math.max(WINDOW_MS.cluster, WINDOW_MS.viewer * speed);
  const last = outages.at(-1);
  const ends = [last && (last.end ?? { clusterMs: nowMs }), faults.at(-1), puts.at(-1)];
  const endMs = Math.min(nowMs, (max(ends, (each) => each?.clusterMs) ?? 0) + TRAILING_MS);
  const fromMs = Math.max(0, focusMs < endMs - widthMs ? focusMs - widthMs / 3 : endMs - widthMs);
  return [fromMs, fromMs + widthMs];
}

export interface Marker {
  readonly ms: number;
  readonly title: string;
  readonly effect: string;
}

/** Returns a marker for each outage and each other fault, with the most important ones first. */
function listMarkers(faults: readonly TimedFault[], outages: readonly Outage[]): readonly Marker[] {
  const ofFaults = faults.map((fault) => {
    const isDuring = outages.some(
      ({ start, end }) => start.atUs <= fault.atUs && fault.atUs < (end?.atUs ?? Infinity),
    );
    // Such a fault may stall writes or depose the leader later.
    const isGradual = ["links", "disk", "clock"].includes(fault.kind);
    const effect = isDuring ? "during an outage" : isGradual ? "no immediate outage" : "no outage";
    return { ms: fault.clusterMs, title: formatIncident(fault), effect };
  });
  const ofOutages = outages.map((outage) => {
    const durationMs = measureOutage(outage);
    const effect = durationMs === null ? "outage" : formatDuration(durationMs);
    return { ms: outage.start.clusterMs, title: formatIncident(outage.cause), effect };
  });
  const others = ofFaults.filter(({ ms }) => !ofOutages.some((outage) => outage.ms === ms));
  return [...others, ...ofOutages].toReversed();
}

/**
 * Returns the period that the plot of the steady writer shows, and what happened in it.
 * @param focus an earlier cluster time that the period must contain.
 */
export function selectWrites(recording: UiRecording, focus: number | null) {
  const history = recording.availability;
  const { timeUs, speed } = recording.view();
  const nowMs = history.instantAt(timeUs).clusterMs;
  const focusMs = focus ?? nowMs;
  const [fromMs, toMs] = chooseWindow(history, { nowMs, speed, focusMs });
  const isVisible = (ms: number): boolean => ms >= fromMs && ms <= toMs;
  const puts = history.puts.filter(
    ({ clusterMs, durationMs, outcome }) =>
      clusterMs >= fromMs && clusterMs - (outcome === "ok" ? 0 : durationMs) <= toMs,
  );
  const outages = history.outages.filter(
    ({ start, end }) => start.clusterMs <= toMs && (end?.clusterMs ?? nowMs) >= fromMs,
  );
  const faults = history.faults.filter(({ clusterMs }) => isVisible(clusterMs));
  const markers = listMarkers(faults, outages).filter(({ ms }) => isVisible(ms));
  const origin = markers.find(({ ms }) => ms === focusMs) ?? markers[0];
  const yMax = 1.15 * (max(puts, ({ durationMs }) => Math.max(1, durationMs)) ?? 1);
  return { fromMs, toMs, nowMs, yMax, puts, outages, markers, origin };
}
