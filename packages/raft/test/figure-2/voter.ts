/** The cases of the receiver of RequestVote (sections 5.2 and 5.4.1). */
import type { Core } from "../../src/core.ts";
import type { Effect, NodeId, RequestVote, Term } from "../../src/index.ts";
import { requestVote } from "../../src/testing/messages.ts";
import { Driver, logOf, only, optionsFor, recovered } from "../driver.ts";
import { formatLog, repeated, type Case, type Terms } from "./case.ts";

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

function upToDateCase(own: Terms, candidate: Terms, expected: boolean): Case {
  const request = requestOf(11, candidate);
  return {
    situation:
      `The voter's log is ${formatLog(own)}. The candidate's log is ${formatLog(candidate)}, ` +
      `so lastLogIndex is ${request.lastLogIndex} and lastLogTerm is ${request.lastLogTerm}.`,
    expected: String(expected),
    run() {
      const { raft } = new Driver(optionsFor(1, { recovered: recovered(11, logOf(...own)) }));
      return String((raft.inside() as Core).isUpToDate(request));
    },
  };
}

export const UP_TO_DATE_CASES: readonly Case[] = ASCENDING_LOGS.flatMap((own, ownRank) =>
  ASCENDING_LOGS.map((candidate, rank) => upToDateCase(own, candidate, rank >= ownRank)),
);

const ELECTION_TERM = 5;
const VOTER_LOG: Terms = [1, 1, 2];
const STALE_LOG: Terms = [1, 1, 1, 1];

interface Election {
  /** The voter's term and vote before the request. */
  readonly term: Term;
  readonly votedFor: NodeId | null;
  readonly candidateLog: Terms;
  readonly isGranted: boolean;
}

const formatReply = (to: NodeId, term: Term, isGranted: boolean): string =>
  `${isGranted ? "grants" : "refuses"} node ${to} its vote in term ${term}`;

function repliesIn(effects: readonly Effect[]): string[] {
  return only(effects, "send").map(({ to, message }) =>
    message.type === "request-vote-response" && !message.preVote
      ? formatReply(to, message.term, message.voteGranted)
      : `sends ${JSON.stringify(message)}`,
  );
}

function voteCase({ term, votedFor, candidateLog, isGranted }: Election): Case {
  const earlierVote = term === ELECTION_TERM ? votedFor : null;
  const describe = (replies: readonly string[], vote: NodeId | null, isReset: boolean): string => {
    const outcome = `Node 1 ${replies.join(" and ") || "does not reply"}. votedFor is ${vote}.`;
    // The paper leaves open whether a repeated vote resets the timer.
    if (isGranted && earlierVote !== null) return outcome;
    return `${outcome} The election timer ${isReset ? "is reset" : "keeps running"}.`;
  };
  const reply = formatReply(2, ELECTION_TERM, isGranted);
  return {
    situation:
      `Node 1 has currentTerm ${term}, votedFor ${votedFor} and the log ${formatLog(VOTER_LOG)}. ` +
      `Node 2 has the log ${formatLog(candidateLog)}, and requests a vote in term ${ELECTION_TERM}.`,
    expected: describe([reply], isGranted ? 2 : earlierVote, isGranted),
    run() {
      const state = recovered(term, logOf(...VOTER_LOG), { votedFor });
      const node = new Driver(optionsFor(1, { recovered: state }), false);
      node.tick(5);
      const effects = node.receive(2, requestOf(ELECTION_TERM, candidateLog));
      const early = repliesIn(effects);
      if (early.length > 0 && only(effects, "persist").length > 0) {
        return "Node 1 replies before currentTerm and votedFor are on stable storage.";
      }
      const replies = [...early, ...repliesIn(node.persist())];
      const status = node.raft.status();
      return describe(replies, status.votedFor, status.electionElapsedTicks === 0);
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
  { term: 5, votedFor: 2, candidateLog: STALE_LOG, isGranted: false },
  { term: 4, votedFor: 3, candidateLog: VOTER_LOG, isGranted: true },
  { term: 4, votedFor: 3, candidateLog: STALE_LOG, isGranted: false },
].map((election) => voteCase(election));
