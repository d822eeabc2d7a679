/** Builders of Raft messages for tests, with defaults for the fields that a test does not set. */
import type {
  AppendEntries,
  AppendEntriesResponse,
  RequestVote,
  RequestVoteResponse,
} from "../messages.ts";
import type { Entry, LogIndex, Term } from "../types.ts";

/**
 * The index and term of a log entry: the one before an append's entries, or the last one in a log.
 */
type LogPosition = readonly [index: LogIndex, term: Term];

export function append(
  term: Term,
  [prevLogIndex, prevLogTerm]: LogPosition,
  entries: readonly Entry[] = [],
  rest: Partial<AppendEntries> = {},
): AppendEntries {
  const defaults = { prevLogIndex, prevLogTerm, leaderCommit: 0, readRound: 0 };
  return { type: "append-entries", term, entries, ...defaults, ...rest };
}

export function appendResponse(
  term: Term,
  rest: Partial<AppendEntriesResponse> = {},
): AppendEntriesResponse {
  const hint = { hintIndex: 0, hintTerm: 0, rejectedIndex: 0 };
  const defaults = { success: true, matchIndex: 0, readRound: 0, heartbeat: false, priority: 0 };
  return { type: "append-entries-response", term, ...defaults, ...hint, ...rest };
}

export function requestVote(
  term: Term,
  [lastLogIndex, lastLogTerm]: LogPosition,
  rest: Partial<RequestVote> = {},
): RequestVote {
  const defaults = { preVote: false, leadershipTransfer: false, lastLogIndex, lastLogTerm };
  return { type: "request-vote", term, ...defaults, ...rest };
}

export function vote(term: Term, voteGranted: boolean, preVote = false): RequestVoteResponse {
  return { type: "request-vote-response", term, preVote, voteGranted };
}
