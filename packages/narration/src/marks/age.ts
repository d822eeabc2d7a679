/** Mutes the marks of elections and requests that finished a while ago, so that bold text means news. */
import {
  DEFAULT_TIMING,
  type AvailabilityHistory,
  type ClusterView,
  type TapeModel,
} from "@raftarium/observer";
import type { NodeOutcome } from "./outcomes.ts";

/** The facts that a view lacks: how cluster time has passed, and when each leader was elected. */
interface RunHistory {
  readonly availability: AvailabilityHistory;
  readonly tape: () => TapeModel;
}

/** Mutes each mark whose election or request finished more than an election timeout ago. */
export function muteOldMarks(
  outcomes: readonly NodeOutcome[],
  { timeUs, timing = DEFAULT_TIMING }: ClusterView,
  { availability, tape }: RunHistory,
): readonly NodeOutcome[] {
  const newsFromMs = availability.instantAt(timeUs).clusterMs - timing.electionTimeoutMinMs;
  return outcomes.map((outcome) => {
    const { electionTerm, decidedAtUs } = outcome.mark ?? {};
    const atUs = decidedAtUs ?? tape().bands.find(({ term }) => term === electionTerm)?.fromUs;
    const isOld = atUs !== undefined && availability.instantAt(atUs).clusterMs < newsFromMs;
    return isOld ? { ...outcome, isMarkMuted: true } : outcome;
  });
}
