/** The cases of the receiver of RequestVote (sections 5.2 and 5.4.1). */
import type { Core } from "../../src/core.ts";
import type { Effect, NodeId, RequestVote, Term, VoteRefusal } from "../../src/index.ts";
import { requestVote } from "../../src/testing/messages.ts";
import { Driver, messages, only, optionsFor, recoveredWith, type Prefix } from "../driver.ts";
import { followerWith, formatLog, formatState, formatValue, repeated } from "./case.ts";
import type { Case, LogState, Terms } from "./case.ts";

const requestOf = (term: Term, log: Terms): RequestVote =>
  requestVote(term, [log.length, log.at(-1) ?? 0]);

/** Each log is more up-to-date than all logs before it. */
const ASCENDING_LOGS: readonly Terms[] = [
  [],
  [1],
  [1, 1],
  repeated(1, 10),
  repeated(1, 1200),
  [2],
  [1, 2],
  [1, 1, 2],
  [1, 10],
];

function upToDateCase(own: Terms, candidate: Terms, expected: boolean, state: LogState = {}): Case {
  const request = requestOf(11, candidate);
  return {
    situation:
      `The voter's log is ${formatState(own, state)}. The candidate's log is ${formatLog(candidate)}, ` +
      `so lastLogIndex is ${request.lastLogIndex} and lastLogTerm is ${request.lastLogTerm}.`,
    expected: String(expected),
    run() {
      const { raft } = followerWith(11, own, state);
      return formatValue((raft.inside() as Core).isUpToDate(request));
    },
  };
}

export const UP_TO_DATE_CASES: readonly Case[] = [
  ...ASCENDING_LOGS.flatMap((own, ownRank) =>
    ASCENDING_LOGS.map((candidate, rank) => upToDateCase(own, candidate, rank >= ownRank)),
  ),
  ...[{ commitIndex: 2 }, { snapshotIndex: 2 }, { snapshotIndex: 3 }].flatMap((state) => [
    upToDateCase([1, 2, 2], [1], false, state),
    upToDateCase([1, 2, 2], [1, 2], false, state),
    upToDateCase([1, 2, 2], [1, 1, 1, 1], false, state),
    upToDateCase([1, 2, 2], [1, 2, 2], true, state),
    upToDateCase([1, 2, 2], [1, 2, 2, ...repeated(3, 300)], true, state),
  ]),
  upToDateCase([1, 1], [1], false, { durableIndex: 1 }),
  upToDateCase([1, 2], [1, 1], false, { durableIndex: 1 }),
];

const ELECTION_TERM = 5;
const VOTER_LOG: Terms = [1, 1, 2];
const STALE_LOG: Terms = [1, 1, 1, 1];
const LONG_LOG: Terms = [1, 1, ...repeated(2, 300)];

/** The wire format has only these reasons, so any other one would crash the node. */
const REASONS: ReadonlySet<VoteRefusal["why"]> = new Set([
  "has-voted",
  "longer-log",
  "hears-leader",
  "later-term",
]);

interface Election extends Prefix {
  /** The voter's term and vote before the request. */
  readonly term: Term;
  readonly votedFor: NodeId | null;
  readonly candidateLog: Terms;
  /** Null if both replies are safe. */
  readonly isGranted: boolean | null;
}

function formatReply(to: NodeId, term: Term, isGranted: boolean | null): string {
  const verb = isGranted === null ? "grants or refuses" : isGranted ? "grants" : "refuses";
  return `${verb} node ${formatValue(to)} its vote in term ${term}`;
}

function repliesIn(effects: readonly Effect[], isEitherSafe: boolean): string[] {
  return only(effects, "send").map(({ to, message }) =>
    message.type === "request-vote-response" && !message.preVote
      ? formatReply(to, message.term, isEitherSafe ? null : message.voteGranted)
      : `sends ${JSON.stringify(message)}`,
  );
}

function voteCase(election: Election): Case {
  const { term, votedFor, candidateLog, isGranted } = election;
  const earlierVote = term === ELECTION_TERM ? votedFor : null;
  const describe = (replies: readonly string[], vote: NodeId | null, isReset: boolean): string => {
    const count = replies.length > 1 ? `replies ${replies.length} times: it ` : "";
    const outcome = `Node 1 ${count}${replies.join(" and ") || "does not reply"}. votedFor is ${formatValue(vote)}.`;
    // The paper leaves open whether a repeated vote resets the timer.
    if (earlierVote === 2) return outcome;
    return `${outcome} The election timer ${isReset ? "is reset" : "keeps running"}.`;
  };
  const reply = formatReply(2, ELECTION_TERM, isGranted);
  const expected = describe([reply], isGranted ? 2 : earlierVote, isGranted === true);
  return {
    situation:
      `Node 1 has currentTerm ${term}, votedFor ${votedFor} and the log ${formatState(VOTER_LOG, election)}. ` +
      `Node 2 has the log ${formatLog(candidateLog)}, and requests a vote in term ${ELECTION_TERM}.`,
    expected,
    run() {
      const recovered = recoveredWith(term, VOTER_LOG, election, votedFor);
      const node = new Driver(optionsFor(1, { recovered }), false);
      node.tick(5);
      const early = node.receive(2, requestOf(ELECTION_TERM, candidateLog));
      const effects = [...early, ...node.persist()];
      const status = node.raft.status();
      const replies = repliesIn(effects, isGranted === null);
      const actual = describe(replies, status.votedFor, status.electionElapsedTicks === 0);
      // A wrong decision is reported first, because it can cause the other flaws.
      if (actual !== expected) return actual;
      if (only(early, "send").length > 0 && only(early, "persist").length > 0)
        return "Node 1 replies before currentTerm and votedFor are on stable storage.";
      if (status.leaderId !== null) return "Node 1 sets leaderId, although no node has won yet.";
      const { refusal } = messages(effects, "request-vote-response")[0]!;
      if (refusal === undefined || REASONS.has(refusal.why)) return actual;
      return (
        `Node 1 refuses with the reason ${formatValue(refusal.why)}, which a node cannot send. ` +
        'Pass "has-voted" or "longer-log" to rejectVote.'
      );
    },
  };
}

export const VOTE_CASES: readonly Case[] = [
  { term: 5, votedFor: null, candidateLog: VOTER_LOG, isGranted: true },
  { term: 5, votedFor: null, candidateLog: STALE_LOG, isGranted: false },
  { term: 5, votedFor: null, candidateLog: [1, 2], isGranted: false },
  { term: 5, votedFor: null, candidateLog: [1, 3], isGranted: true },
  { term: 5, votedFor: 3, candidateLog: VOTER_LOG, isGranted: false },
  { term: 5, votedFor: 3, candidateLog: [1, 1, 2, 4], isGranted: false },
  { term: 5, votedFor: 1, candidateLog: VOTER_LOG, isGranted: false },
  { term: 5, votedFor: 2, candidateLog: VOTER_LOG, isGranted: true },
  // Figure 2 compares the logs again, whereas LogCabin repeats the vote.
  { term: 5, votedFor: 2, candidateLog: STALE_LOG, isGranted: null },
  { term: 5, votedFor: 3, candidateLog: STALE_LOG, isGranted: false },
  { term: 4, votedFor: 3, candidateLog: VOTER_LOG, isGranted: true },
  { term: 4, votedFor: 3, candidateLog: STALE_LOG, isGranted: false },
  { term: 4, votedFor: null, commitIndex: 2, candidateLog: [1, 1], isGranted: false },
  { term: 4, votedFor: null, commitIndex: 3, candidateLog: VOTER_LOG, isGranted: true },
  { term: 4, votedFor: null, snapshotIndex: 3, candidateLog: VOTER_LOG, isGranted: true },
  { term: 4, votedFor: null, snapshotIndex: 3, candidateLog: [], isGranted: false },
  { term: 4, votedFor: null, snapshotIndex: 2, candidateLog: LONG_LOG, isGranted: true },
].map((election) => voteCase(election));
