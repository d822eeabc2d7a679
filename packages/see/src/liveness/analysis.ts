/**
 * Explains a run that made no progress. It follows the chain that progress needs through the run's
 * last period, and returns the first link that broke.
 */
import type { NodeFormatter } from "../explain/format.ts";
import type { Run } from "../run.ts";
import { failedElections, tenures } from "./elections.ts";
import { deposedLeaders } from "./heartbeats.ts";
import { Period } from "./period.ts";
import type { ProgressRecorder, StateRecord } from "./recorder.ts";
import { missingApplies, stalledReplication, unreadApplies } from "./replication.ts";
import { heldLocks, ignoredTerms, silentNodes } from "./responses.ts";
import { formatMicroseconds, type Stall } from "./stall.ts";

export interface RunEnd {
  readonly nodeCount: number;
  readonly lastUs: number;
  /** How long the run had certainly been silent when its test timed out, or 0. */
  readonly silentUs: number;
  /** True if a commit index may be one higher than it was read. */
  readonly mayUnderstateCommit: boolean;
}

export type Ending = Pick<Run, "ending" | "isLeaderWaiting">;

/** The nodes that stop within this time of the last one are stopped by the test's cleanup. */
const CLEANUP_US = 500_000;
/** Matches the problems whose evidence is a duration rather than a repeated message. */
const NEEDS_TIME = /^(?:no timeout|runaway|needless|silent|missing (?:vote|apply)|uncounted)/;

function* brokenLinks(period: Period): Generator<Stall> {
  const { recorder, naming, quorum, running } = period;
  yield* heldLocks(period);
  yield* silentNodes(period, "received");
  yield* ignoredTerms(period);
  yield* failedElections(period);
  yield* deposedLeaders(period);
  // A leader that was elected just before the end proves nothing, but its predecessor may.
  const commitIndex = Math.max(...running.map((state) => state.commitIndex));
  for (const { nodeId, term, untilUs, next } of tenures(period, "leader")
    .toSorted((a, b) => b.term - a.term)
    .slice(0, 2)) {
    if (
      next !== undefined &&
      (next.commitIndex < commitIndex || period.toUs - untilUs > 2 * period.graceUs)
    )
      break;
    const led = next === undefined ? period : new Period(recorder, naming, quorum, untilUs - 1);
    const leader = led.connected.find((state) => state.nodeId === nodeId && state.term === term);
    if (leader !== undefined) yield* stalledReplication(led, leader);
  }
  yield* unreadApplies(period);
  yield* missingApplies(period);
  // This evidence is the weakest, because the test may have killed the node.
  yield* silentNodes(period, "was sent");
}

/** Describes a leader whose log is on a majority but ends in an earlier term, or returns "". */
function describeWait(period: Period, leader: StateRecord, runEnd: RunEnd): string {
  const { end: last, term, commitIndex } = leader;
  if (!period.recorder.printsCommit || last === null || last.term === 0 || last.term >= term)
    return "";
  const holders = period.connected.filter(
    ({ end }) => end?.term === last.term && end.index >= last.index,
  );
  const mayBeCommitted =
    last.index <= commitIndex + Number(runEnd.mayUnderstateCommit) ||
    period.recorder.hasApplied(leader.nodeId, last.index);
  if (mayBeCommitted || holders.length < period.quorum) return "";
  return ` A majority has entry ${last.index} of term ${last.term}, but the leader correctly waits for an entry of its own term before it commits (section 5.4.2). Keep that term check. If the test sends no further command, find out why the leader changed.`;
}

/** Returns the stall, or else a description of how the run ended. */
export function analyzeProgress(
  recorder: ProgressRecorder,
  naming: NodeFormatter,
  end: RunEnd,
): Stall | Ending {
  const quorum = Math.floor(end.nodeCount / 2) + 1;
  const stops = [...recorder.nodes.values()].map(({ stopUs }) => Math.min(stopUs, end.lastUs));
  const toUs = Math.min(end.lastUs, ...stops.filter((us) => us > Math.max(...stops) - CLEANUP_US));
  const period = new Period(recorder, naming, quorum, toUs);
  const { messages, running, connected, fromUs } = period;
  if (
    end.silentUs > 0 &&
    recorder.hasTime &&
    !recorder.isTraced &&
    messages.length > 0 &&
    toUs === end.lastUs
  ) {
    const sentence = `All nodes fell silent about ${formatMicroseconds(end.silentUs)} before the test timed out. Go's stacks show where they wait.`;
    return { name: "deadlock", sentence, evidence: messages.slice(-running.length) };
  }
  for (const stall of brokenLinks(period)) {
    if (recorder.hasTime || !NEEDS_TIME.test(stall.name)) return stall;
  }
  const leader = connected
    .toSorted((a, b) => b.term - a.term)
    .find(({ role }) => role === "leader");
  const led =
    leader === undefined
      ? "had no leader"
      : `${naming.node(leader.nodeId)} led term ${leader.term}`;
  const state =
    connected.length === 0
      ? "the output shows no connected majority"
      : `${naming.nodes(connected.map(({ nodeId }) => nodeId))} were connected, and ${led}`;
  const load = period.isSteady(fromUs, toUs)
    ? ""
    : ` The host delayed the test for ${formatMicroseconds(toUs - fromUs - period.promptUs(fromUs, toUs))} of the last ${formatMicroseconds(toUs - fromUs)}, so run it again with less load.`;
  const wait = leader === undefined ? "" : describeWait(period, leader, end);
  return { ending: `At the end, ${state}.${wait}${load}`, isLeaderWaiting: wait !== "" };
}
