/** The links that lead to a leader: a timeout, vote requests, granted votes, and their count. */
import { isUpToDate } from "../explain/timeline.ts";
import { REPEATS, isReplication, type Period } from "./period.ts";
import type { MessageRecord, StateRecord } from "./recorder.ts";
import { formatMicroseconds, type Stall } from "./stall.ts";

/** The first state of a node in a role and a term. */
export interface Tenure extends StateRecord {
  readonly next: StateRecord | undefined;
  readonly untilUs: number;
}

/** Only this many of a node's latest tenures are examined, which bounds the cost. */
const TENURES_MAX = 40;
/** Correct nodes split a vote by chance, but hardly this many times in a row. */
const SPLITS_MIN = 8;

/** Returns the tenures in a role that reach into the period, oldest first. */
export function tenures(period: Period, role: StateRecord["role"]): readonly Tenure[] {
  const all = period.running.flatMap(({ nodeId }) =>
    period
      .states(nodeId)
      .filter(
        (each, at, list) => each.role !== list[at - 1]?.role || each.term !== list[at - 1]?.term,
      )
      .map((each, at, list) => ({
        ...each,
        next: list[at + 1],
        untilUs: list[at + 1]?.atUs ?? period.toUs,
      }))
      .filter((each) => each.role === role && each.untilUs > period.fromUs)
      .slice(-TENURES_MAX),
  );
  return all.toSorted((a, b) => a.atUs - b.atUs);
}

export function* failedElections(period: Period): Generator<Stall> {
  const { messages, graceUs, connected, naming } = period;
  const highest = Math.max(...connected.map(({ term }) => term));
  if (connected.some(({ role, term }) => role === "leader" && term === highest)) return;
  const heard = messages.findLast(
    (each) =>
      isReplication(each) &&
      each.isSent &&
      each.summary.reply &&
      each.request?.summary.term === each.term,
  );
  const ledUs = Math.max(
    period.fromUs,
    heard?.atUs ?? 0,
    tenures(period, "leader").at(-1)?.atUs ?? 0,
  );
  if (period.runningUs(ledUs) < graceUs) return;
  const attempts = tenures(period, "candidate").filter(({ atUs }) => atUs >= ledUs);
  const votes = messages.filter(({ rpc, atUs }) => rpc === "vote" && atUs >= ledUs);
  // The attempt that got furthest shows which links hold, so the count is examined first.
  yield* uncountedVotes(period, attempts, votes);
  yield* missingRequests(period, attempts, votes);
  yield* refusedVotes(period, votes);
  const hasty = attempts.filter(
    ({ next, atUs, untilUs }) =>
      next?.role === "candidate" && untilUs - atUs < shortTimeoutUs(period) / 3,
  );
  if (hasty.length >= Math.max(SPLITS_MIN, attempts.length / 2)) {
    const { nodeId, atUs, untilUs } = hasty.at(-1)!;
    const sentence = `${naming.Node(nodeId)} starts its next election after only ${formatMicroseconds(untilUs - atUs)}. At least ${hasty.length} elections were abandoned as quickly, and none was won.`;
    yield { name: "runaway term", sentence, evidence: hasty.slice(-REPEATS) };
  }
  yield* splitVotes(period, votes);
  yield* missingTimeouts(period, ledUs);
}

/** Returns a time that is too short for an election timeout. The paper's shortest is 150 ms. */
export function shortTimeoutUs({ recorder: { isTraced, timeoutUs } }: Period): number {
  return isTraced ? 150_000 : (timeoutUs ?? 0) / REPEATS;
}

type Votes = readonly MessageRecord[];

function* uncountedVotes(
  period: Period,
  attempts: readonly Tenure[],
  votes: Votes,
): Generator<Stall> {
  const grants = votes.filter(({ isSent, summary }) => !isSent && summary.success);
  // A voter may fill in its reply before it adopts the new term, so the request's term counts.
  const requests = new Map(
    votes.filter(({ isSent }) => isSent).map(({ id, request }) => [id, request]),
  );
  const termOf = (grant: MessageRecord): number => (requests.get(grant.id) ?? grant).summary.term;
  const won = attempts.flatMap((attempt) => {
    const { nodeId, term, untilUs } = attempt;
    const own = grants.filter((each) => each.nodeId === nodeId && termOf(each) === term);
    const distinct = [...new Map(own.map((each) => [each.peerId, each])).values()];
    const waitedUs = period.runningUs(distinct[period.quorum - 2]?.atUs ?? untilUs, untilUs);
    return waitedUs > period.graceUs / 10 ? [{ attempt, distinct, waitedUs }] : [];
  });
  if (won.reduce((sum, { waitedUs }) => sum + waitedUs, 0) < period.graceUs) return;
  const { attempt, distinct } = won.at(-1)!;
  const request = votes.findLast(
    (each) =>
      each.nodeId === attempt.nodeId &&
      each.isSent &&
      !each.summary.reply &&
      each.summary.term === attempt.term,
  );
  const sentence = `${period.naming.Node(attempt.nodeId)} received a vote from ${period.naming.nodes(distinct.map(({ peerId }) => peerId))} in term ${attempt.term}. With its own, that is a majority, but it never became leader.`;
  yield { name: "uncounted votes", sentence, evidence: [attempt, request, ...distinct] };
}

function* missingRequests(
  period: Period,
  attempts: readonly Tenure[],
  votes: Votes,
): Generator<Stall> {
  const { naming, running, connected, recorder, graceUs } = period;
  const requests = votes.filter(({ isSent, summary }) => isSent && !summary.reply);
  if (!recorder.isTraced && requests.length === 0) return;
  const peerIds = (connected.length > 0 ? connected : running).map(({ nodeId }) => nodeId);
  const long = attempts.filter(
    ({ nodeId, atUs, untilUs }) =>
      peerIds.includes(nodeId) && period.runningUs(atUs, untilUs) > graceUs / 10,
  );
  const partial = long.flatMap((attempt) => {
    const own = requests.filter(
      (each) =>
        each.nodeId === attempt.nodeId &&
        each.summary.term === attempt.term &&
        // The state of a candidacy may be printed after its requests.
        (each.term <= attempt.term || each.role !== "candidate"),
    );
    const askedIds = new Set([attempt.nodeId, ...own.map(({ peerId }) => peerId)]);
    const unasked = peerIds.filter((nodeId) => !askedIds.has(nodeId));
    return unasked.length === 0 ? [] : [{ attempt, own, unasked }];
  });
  const lostUs = partial.reduce(
    (sum, { attempt }) => sum + period.promptUs(attempt.atUs, attempt.untilUs),
    0,
  );
  if (lostUs < graceUs || partial.length < long.length / 2) return;
  if (!period.isOverdue(partial[0]!.attempt.atUs, REPEATS)) return;
  const { attempt, own, unasked } = partial.at(-1)!;
  const sentence = `${naming.Node(attempt.nodeId)} was a candidate in term ${attempt.term} for ${formatMicroseconds(attempt.untilUs - attempt.atUs)}, but sent ${naming.nodes(unasked)} no RequestVote for that term.`;
  yield { name: "missing vote requests", sentence, evidence: [attempt, ...own.slice(-REPEATS)] };
}

function* refusedVotes(period: Period, votes: Votes): Generator<Stall> {
  const grants = votes.filter(({ isSent, summary }) => isSent && summary.reply === summary.success);
  const cast = new Set([
    ...period.running
      .flatMap(({ nodeId }) => period.states(nodeId))
      .filter(({ role }) => role !== "follower")
      .map(({ nodeId, term }) => `${nodeId} ${term}`),
    ...grants.map(
      ({ nodeId, request, summary }) => `${nodeId} ${(request?.summary ?? summary).term}`,
    ),
  ]);
  const refusals = votes.filter(({ nodeId, term, end, summary, request }) => {
    if (request?.hasPosition !== true || end === null || (end.index > 0 && end.term === 0))
      return false;
    const { term: asked, prevLogIndex, prevLogTerm } = request.summary;
    const isFree = Math.max(term, summary.term) <= asked && !cast.has(`${nodeId} ${asked}`);
    return isFree && isUpToDate({ index: prevLogIndex, term: prevLogTerm }, end);
  });
  // Concurrent replies may be paired with the wrong requests, so a few exceptions prove nothing.
  const replyCount = votes.filter(({ request }) => request !== undefined).length;
  if (!period.persists(refusals) || refusals.length < replyCount / 5) return;
  const { nodeId, peerId, request } = refusals.at(-1)!;
  const sentence = `${period.naming.Node(nodeId)} refuses ${period.naming.node(peerId)} its vote in term ${request!.summary.term}, although it has not voted in that term and its log is not more up to date. ${refusals.length} votes were refused like this, and no leader was elected.`;
  yield { name: "refused votes", sentence, evidence: period.exchanges(refusals.slice(-REPEATS)) };
}

function* splitVotes(period: Period, votes: Votes): Generator<Stall> {
  const requests = votes.filter(({ isSent, summary }) => !isSent && !summary.reply);
  // A pause of the host makes timers expire together, however random they are.
  const clashes = requests.filter(
    ({ role, term, summary, atUs }) =>
      role === "candidate" &&
      term === summary.term &&
      period.isSteady(atUs - period.graceUs / 10, atUs),
  );
  const [split = 0, all = 0] = [clashes, requests].map(
    (list) => new Set(list.map(({ summary }) => summary.term)).size,
  );
  // Without the tracer, pauses are unknown, so every term must be split.
  const least = period.recorder.isTraced ? (all * 2) / 3 : Math.max(all, SPLITS_MIN + REPEATS);
  if (split < Math.max(SPLITS_MIN, least) || !period.persists(clashes)) return;
  const sentence = `No candidate wins in terms ${clashes[0]!.term} to ${clashes.at(-1)!.term}. In ${split} of them, several nodes time out at once and split the votes.`;
  const rivals = tenures(period, "candidate").filter(({ term }) => term === clashes.at(-1)!.term);
  yield { name: "split votes", sentence, evidence: [...clashes.slice(-REPEATS), ...rivals] };
}

function* missingTimeouts(period: Period, ledUs: number): Generator<Stall> {
  const { connected, running, quorum, naming, recorder, messages } = period;
  // Without the replies to heartbeats, followers that have a leader would look idle.
  if (!recorder.isTraced && running.some(({ role }) => role === "leader")) return;
  const nodes = connected.length > 0 ? connected : running.filter(({ role }) => role !== "leader");
  const canWin = ({ end }: StateRecord): boolean =>
    nodes.filter((voter) =>
      !end?.term || voter.end === null
        ? (end?.index ?? 0) >= (voter.end?.index ?? 0)
        : isUpToDate(end, voter.end),
    ).length >= quorum;
  const idle = nodes.filter(canWin);
  const idleIds = idle.map(({ nodeId }) => nodeId);
  const own = messages.filter(({ nodeId, isSent }) => isSent && idleIds.includes(nodeId));
  const reset = own.findLast(({ summary }) => !summary.reply || summary.success);
  const attempt = tenures(period, "candidate").findLast(({ nodeId }) => idleIds.includes(nodeId));
  const sinceUs = Math.max(ledUs, reset?.atUs ?? 0, attempt?.atUs ?? 0);
  if (idle.length === 0 || !period.isOverdue(sinceUs, REPEATS)) return;
  const sentence = `For the last ${formatMicroseconds(period.toUs - sinceUs)}, ${naming.nodes(idleIds)} heard from no leader and could have won an election, but did not start one.`;
  // The line of a reply says nothing about the timer, which a change of role or term should start.
  const replies = own.slice(-REPEATS).map((each) => ({ ...each, source: null }));
  const changes = idle.map(({ nodeId, role, term }) =>
    period.since(nodeId, (state) => state.role === role && state.term === term),
  );
  yield { name: "no timeout", sentence, evidence: [...changes, ...replies] };
}
