/** The link that keeps a leader in place: its heartbeats hold off the election timers. */
import { shortTimeoutUs, tenures, type Tenure } from "./elections.ts";
import { REPEATS, isReplication, type Period } from "./period.ts";
import { formatMicroseconds, type Stall } from "./stall.ts";

/** Reports the reason for which most leaders of the period were deposed, if that is a mistake. */
export function* deposedLeaders(period: Period): Generator<Stall> {
  const attempts = tenures(period, "candidate");
  const ended = tenures(period, "leader").filter(({ next }) => next !== undefined);
  const stalls = ended.map((leader) => whyDeposed(period, leader, attempts));
  if (period.toUs - (ended.at(-1)?.untilUs ?? 0) > 2 * period.graceUs) return;
  for (const stall of stalls.slice(-REPEATS).toReversed()) {
    const count = stalls.filter((other) => other?.name === stall?.name).length;
    if (stall === null || count < Math.max(REPEATS, ended.length / 3)) continue;
    yield { ...stall, sentence: `${stall.sentence} ${count} leaders lost their role like this.` };
  }
}

function whyDeposed(period: Period, leader: Tenure, attempts: readonly Tenure[]): Stall | null {
  const { naming, recorder, graceUs } = period;
  const { nodeId, term, untilUs, next } = leader;
  const got = period.messages.filter(
    (each) => each.nodeId === nodeId && !each.isSent && each.atUs <= untilUs,
  );
  if (got.every(({ summary }) => summary.term <= term)) {
    // A leader may step down if it does not hear from a majority.
    if (!period.isSteady(untilUs - graceUs / 4, untilUs)) return null;
    const recent = got.filter(({ atUs }) => atUs > untilUs - shortTimeoutUs(period));
    if (new Set(recent.map(({ peerId }) => peerId)).size + 1 < period.quorum) return null;
    const sentence = `${naming.Node(nodeId)} stops leading term ${term}, although a majority responds and it has seen no later term.`;
    return { name: "needless step-down", sentence, evidence: [...recent.slice(-REPEATS), next] };
  }
  const rival = attempts.find((each) => each.term === next?.term && each.atUs <= untilUs);
  if (rival === undefined || rival.atUs < leader.atUs || rival.term !== term + 1) return null;
  const [sent = [], handled = []] = [
    period.select(nodeId, "sent request", rival.nodeId),
    period.select(rival.nodeId, "sent reply", nodeId),
  ].map((list) =>
    list.filter((each) => isReplication(each) && each.term === term && each.atUs <= rival.atUs),
  );
  const heardUs = handled.at(-1)?.request?.atUs ?? 0;
  const gapUs = heardUs - (handled.at(-2)?.atUs ?? leader.atUs);
  // After a gap or a pause, the timer may have expired before the heartbeat arrived.
  const isRegular =
    gapUs < graceUs / 4 && period.runningUs(rival.atUs - graceUs / 4, rival.atUs) > graceUs / 5;
  if (rival.atUs - heardUs < shortTimeoutUs(period) && isRegular) {
    const sentence = `${naming.Node(rival.nodeId)} starts an election ${formatMicroseconds(rival.atUs - heardUs)} after it heard from ${naming.node(nodeId)}, the leader of term ${term}.`;
    return { name: "needless election", sentence, evidence: [...sent.slice(-REPEATS), rival] };
  }
  const last = sent.at(-1) ?? leader;
  // Without the tracer, a leader that does send heartbeats may have been paused.
  const hasRun = recorder.isTraced ? period.isSteady(last.atUs, rival.atUs) : sent.length === 1;
  if (!hasRun || period.promptUs(last.atUs, rival.atUs) < 1.5 * shortTimeoutUs(period)) return null;
  if (
    rival.end !== null &&
    rival.end.index + 1 < last.firstIndex &&
    sent.at(-1)?.rpc === "append"
  ) {
    const sentence = `${naming.Node(nodeId)} has compacted the entries that ${naming.node(rival.nodeId)} needs, but sends no snapshot, so that node starts an election.`;
    return { name: "left behind", sentence, evidence: [rival, last] };
  }
  const sentence = `${naming.Node(nodeId)} leads term ${term}, but sends ${naming.node(rival.nodeId)} nothing for ${formatMicroseconds(rival.atUs - last.atUs)}, so that node starts an election.`;
  return { name: "silent leader", sentence, evidence: [rival, last] };
}
