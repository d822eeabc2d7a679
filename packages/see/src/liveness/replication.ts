/** The links under a stable leader: matching logs, replicas, the commit, and the apply. */
import { pluralize } from "@raftarium/bytes";
import { capitalized } from "@raftarium/narration";
import type { LogEnd } from "../printed-log.ts";
import { REPEATS, isReplication, trailing, type Period } from "./period.ts";
import type { MessageRecord, StateRecord } from "./recorder.ts";
import { formatMicroseconds, type Stall } from "./stall.ts";

type Replies = readonly MessageRecord[];

/** Fewer decrements of nextIndex than this are harmless, even without fast backtracking. */
const DECREMENTS_MIN = 8;

/** Returns a follower's replies to the leader since they were last reconnected. */
function repliesOf(
  period: Period,
  leader: StateRecord,
  follower: StateRecord,
  sinceUs = 0,
): Replies {
  const all = period
    .select(follower.nodeId, "sent reply", leader.nodeId)
    .filter((each) => isReplication(each) && each.atUs >= sinceUs && each.term === leader.term)
    .filter(({ request }) => request?.summary.term === leader.term && request.hasPosition);
  return trailing(
    all,
    ({ atUs }, at) => (all[at + 1]?.atUs ?? period.toUs) - atUs < period.graceUs,
  );
}

/**
 * Returns true if the replies persist, and the leader has received several of them. Equal replies
 * cannot be told apart, so all earlier ones are assumed to have arrived first.
 */
function areIgnored(period: Period, replies: Replies): boolean {
  if (!period.persists(replies)) return false;
  const { nodeId, peerId, atUs, summary } = replies[0]!;
  const isAlike = (each: MessageRecord): boolean =>
    each.summary.term === summary.term && each.summary.success === summary.success;
  const earlier = period.select(nodeId, "sent reply", peerId).filter((each) => each.atUs < atUs);
  const received = period.select(peerId, "got reply", nodeId);
  return received.filter(isAlike).length - earlier.filter(isAlike).length >= REPEATS;
}

function probeOf({ request }: MessageRecord): number {
  return request?.summary.prevLogIndex ?? 0;
}

/** Returns true if a node may have the last entry of a leader's log. */
function mayHave({ end }: StateRecord, entry: LogEnd | null): boolean {
  if (end === null || entry === null) return true;
  return end.index >= entry.index && (end.term === 0 || end.term >= entry.term);
}

export function* stalledReplication(period: Period, leader: StateRecord): Generator<Stall> {
  const followers = period.connected.filter((each) => each !== leader && each.term === leader.term);
  for (const follower of followers) yield* laggingLog(period, leader, follower);
  if (!period.recorder.printsCommit) return;
  yield* missingCommit(period, leader, followers);
  for (const follower of followers) yield* laggingCommit(period, leader, follower);
}

function* laggingLog(period: Period, leader: StateRecord, follower: StateRecord): Generator<Stall> {
  const [from, to] = [period.naming.Node(leader.nodeId), period.naming.node(follower.nodeId)];
  const stored = period.since(
    follower.nodeId,
    ({ end }) => end?.index === follower.end?.index && end?.term === follower.end?.term,
  )!;
  const ahead = period.since(leader.nodeId, ({ end }) => !mayHave(follower, end));
  const all = repliesOf(period, leader, follower, Math.max(stored.atUs, ahead?.atUs ?? 0));
  const replies =
    ahead === undefined
      ? trailing(all, ({ rpc, summary }) => rpc === "snapshot" || !summary.success)
      : all;
  const snapshots = replies.filter(
    ({ rpc, request }) => rpc === "snapshot" && request?.summary.offset === 0,
  );
  const appends = replies.filter(({ rpc }) => rpc === "append");
  const rejections = appends.filter(({ summary }) => !summary.success);
  const refused = appends.filter(({ summary, request, ownPrevTerm, firstIndex }) => {
    const { prevLogIndex, prevLogTerm, entryCount } = request!.summary;
    if (summary.success)
      return entryCount > 0 && prevLogIndex + entryCount >= (ahead?.end?.index ?? Infinity);
    return prevLogIndex === 0 ? firstIndex === 1 : ownPrevTerm > 0 && ownPrevTerm === prevLogTerm;
  });
  if (period.persists(refused)) {
    const last = refused.at(-1)!;
    const sentence = last.summary.success
      ? `${capitalized(to)} has accepted the entries after index ${probeOf(last)} ${refused.length} times, but never stored them all.`
      : `${capitalized(to)} has rejected AppendEntries ${refused.length} times, although its log matches at prevLogIndex ${probeOf(last)}.`;
    yield { name: "refused entries", sentence, evidence: period.exchanges(refused.slice(-2)) };
  } else if (areIgnored(period, snapshots)) {
    const sentence = `${from} has sent ${to} a snapshot ${snapshots.length} times, most recently through index ${probeOf(snapshots.at(-1)!)}. It gets replies, but the follower's log does not advance.`;
    yield {
      name: "repeated snapshot",
      sentence,
      evidence: period.exchanges(replies.slice(-REPEATS)).toReversed(),
    };
  } else if (rejections.length > 0) {
    // A leader may put off the repair until it has an entry of its own term to replicate.
    const own = period.since(leader.nodeId, ({ end }) => end === null || end.term === leader.term);
    const due = rejections.filter(
      ({ atUs, request }) => atUs >= (own?.atUs ?? Infinity) || request!.summary.entryCount > 0,
    );
    if (snapshots.length === 0 && due.length > 0) yield* stuckSearch(period, due);
  } else if (refused.length + snapshots.length === 0 && areIgnored(period, appends)) {
    const sent = period.select(leader.nodeId, "sent request", follower.nodeId);
    const isTried = sent.some(
      ({ rpc, summary, atUs }) =>
        atUs >= appends[0]!.atUs &&
        (rpc === "snapshot" ||
          (summary.entryCount > 0 &&
            summary.prevLogIndex + summary.entryCount >= ahead!.end!.index)),
    );
    if (isTried || !appends[0]!.request!.hasEntryCount) return;
    const sentence = `${from} has entry ${ahead!.end!.index}, which ${to} lacks. That follower has accepted ${appends.length} AppendEntries since, but none of them carried the entry.`;
    yield { name: "unsent entries", sentence, evidence: [ahead, ...sent.slice(-REPEATS)] };
  }
}

/** Examines a leader's search for the last entry that it shares with a follower. */
function* stuckSearch(period: Period, rejections: Replies): Generator<Stall> {
  const { nodeId, peerId, atUs } = rejections[0]!;
  const [from, to] = [period.naming.Node(peerId), period.naming.node(nodeId)];
  const lows: MessageRecord[] = [];
  for (const each of rejections)
    if (lows.length === 0 || probeOf(each) < probeOf(lows.at(-1)!)) lows.push(each);
  const lowest = lows.at(-1)!;
  const repeats = rejections.slice(rejections.indexOf(lowest));
  if (areIgnored(period, repeats)) {
    const sentence = `${from} has had AppendEntries rejected by ${to} ${repeats.length} times, but never tries a prevLogIndex below ${probeOf(lowest)}.`;
    yield {
      name: "left behind",
      sentence,
      evidence: period.exchanges(repeats.slice(-REPEATS)).toReversed(),
    };
  }
  // Fast backtracking takes one step for each term, so only the steps within a term are slow.
  const slow = lows
    .slice(1)
    .filter(
      (each, at) =>
        each.ownPrevTerm === lows[at]!.ownPrevTerm && probeOf(lows[at]!) - probeOf(each) <= REPEATS,
    );
  if (slow.length < Math.max(DECREMENTS_MIN, lows.length / 2) || !period.persists(lows)) return;
  const sentence = `${from} lowers its nextIndex for ${to} entry by entry, from ${probeOf(lows[0]!) + 1} to ${probeOf(lowest) + 1} in ${formatMicroseconds(lowest.atUs - atUs)}, and the logs still do not match.`;
  const evidence = period
    .exchanges(lows.slice(-2 * REPEATS))
    .filter(({ summary }) => !summary.reply);
  yield {
    name: "slow backtracking",
    sentence,
    evidence: [...evidence, { ...lowest, source: null }],
  };
}

function* missingCommit(
  period: Period,
  leader: StateRecord,
  followers: readonly StateRecord[],
): Generator<Stall> {
  const { nodeId, term, commitIndex } = leader;
  const appended = period.since(nodeId, ({ end }) => end?.term === term && end.index > commitIndex);
  if (appended === undefined || followers.length === 0) return;
  const { index } = appended.end!;
  if (period.recorder.hasApplied(nodeId, index)) return;
  const acks = followers
    .filter((follower) => mayHave(follower, appended.end))
    .map((follower) =>
      repliesOf(period, leader, follower).filter(
        ({ summary }) => summary.success && summary.matchIndex >= index,
      ),
    )
    .filter((replies) => areIgnored(period, replies))
    .map((replies) => replies[0]!);
  if (acks.length + 1 < period.quorum) return;
  const holderIds = [leader, ...acks].map((each) => each.nodeId).toSorted((a, b) => a - b);
  const sentence = `${capitalized(period.naming.nodes(holderIds))} have entry ${index} of term ${term}, but the leader, ${period.naming.node(nodeId)}, never committed it.`;
  yield {
    name: "missing commit",
    sentence,
    evidence: [appended, ...period.exchanges(acks).toReversed()],
  };
}

function* laggingCommit(
  period: Period,
  leader: StateRecord,
  follower: StateRecord,
): Generator<Stall> {
  const { nodeId, commitIndex } = follower;
  if (period.recorder.hasApplied(nodeId, commitIndex + 1)) return;
  const committed = period.since(leader.nodeId, (state) => state.commitIndex > commitIndex);
  const accepted = repliesOf(period, leader, follower, committed?.atUs ?? Infinity).filter(
    ({ summary }) => summary.success && summary.matchIndex > commitIndex,
  );
  // Some correct followers commit only once the leader has committed an entry of its own term.
  if (leader.end?.term !== leader.term || !period.persists(accepted)) return;
  const { leaderCommit } = accepted.at(-1)!.request!.summary;
  const sentence = `${period.naming.Node(leader.nodeId)} has committed index ${leader.commitIndex}, but the commitIndex of ${period.naming.node(nodeId)} stays at ${commitIndex}. It has accepted ${accepted.length} AppendEntries since, the last with leaderCommit ${leaderCommit}.`;
  const steps = period.exchanges(accepted.slice(-2));
  const evidence = leaderCommit > commitIndex ? steps : steps.toReversed();
  yield { name: "commit not propagated", sentence, evidence };
}

export function* unreadApplies(period: Period): Generator<Stall> {
  for (const { nodeId, commitIndex } of period.running) {
    const { backlog, applied } = period.recorder.nodes.get(nodeId)!;
    if (backlog === null || !period.isOverdue(backlog.sinceUs)) continue;
    const { queuedCount, sinceUs } = backlog;
    const duration = formatMicroseconds(period.toUs - sinceUs);
    const problem =
      queuedCount === 0
        ? `has applied ${formatLastApplied(applied.index)} for ${duration}. Raft waits to send`
        : `has applied nothing for ${duration}. Raft has put ${pluralize(queuedCount, "message")} into the buffer of applyCh`;
    const sentence = `${period.naming.Node(nodeId)} has committed index ${commitIndex}, but ${problem}, but your service does not receive.`;
    const latest = period.since(nodeId, (state) => state.commitIndex === commitIndex);
    // The line that changed the commit index is not at fault.
    yield { name: "unread applyCh", sentence, evidence: [latest && { ...latest, source: null }] };
  }
}

function formatLastApplied(index: number): string {
  return index === 0 ? "nothing" : `nothing after index ${index}`;
}

export function* missingApplies(period: Period): Generator<Stall> {
  const { nodes, tracesApplies, hasNoOps } = period.recorder;
  const highest = Math.max(...[...nodes.values()].map(({ applied }) => applied.index));
  for (const { nodeId, commitIndex } of period.running) {
    const { node, applied } = nodes.get(nodeId)!;
    // A program may skip no-op entries, and may number the commands without them.
    const command = node.log.entryAt(commitIndex)?.description ?? "";
    const isDue =
      (tracesApplies && !hasNoOps) || (highest > applied.index && commitIndex >= highest);
    if (!isDue || command === "" || command === applied.command) continue;
    const committed = period.since(nodeId, (state) => state.commitIndex > applied.index);
    const sinceUs = Math.max(committed?.atUs ?? period.toUs, applied.atUs);
    const latest = period.since(nodeId, (state) => state.commitIndex === commitIndex)!;
    if (!period.isOverdue(Math.max(sinceUs, latest.atUs))) continue;
    const last = formatLastApplied(applied.index);
    const sentence = `${period.naming.Node(nodeId)} has committed index ${commitIndex}, but has applied ${last} for ${formatMicroseconds(period.toUs - sinceUs)}.`;
    yield { name: "missing apply", sentence, evidence: [committed, latest] };
  }
}
