/** The cases of the receiver of AppendEntries (section 5.3). */
import type { Core } from "../../src/core.ts";
import type { AppendEntries, Entry, LogIndex, Term } from "../../src/index.ts";
import { append } from "../../src/testing/messages.ts";
import { command, observations } from "../driver.ts";
import {
  describeCommit,
  followerWith,
  formatLog,
  formatState,
  formatValue,
  repeated,
  type Case,
  type LogState,
  type Terms,
} from "./case.ts";

const LEADER_TERM = 5;

/** The caller ignores the result for a compacted entry, so the function only has to return. */
const ANY_RESULT = "true or false";

function logMatchCase(
  log: Terms,
  index: LogIndex,
  term: Term,
  expected: boolean | typeof ANY_RESULT,
  state: LogState = {},
): Case {
  return {
    situation:
      `The follower's log is ${formatState(log, state)}. ` +
      `AppendEntries has prevLogIndex ${index} and prevLogTerm ${term}.`,
    expected: String(expected),
    run() {
      const result = (followerWith(LEADER_TERM, log, state).raft.inside() as Core).logMatches(
        index,
        term,
      );
      return expected === ANY_RESULT ? ANY_RESULT : formatValue(result);
    },
  };
}

export const LOG_MATCH_CASES: readonly Case[] = [
  logMatchCase([1, 1, 3], 3, 3, true),
  logMatchCase([1, 1, 3], 2, 1, true),
  logMatchCase([1, 1, 3], 3, 4, false),
  logMatchCase([1, 1, 3], 3, 2, false),
  logMatchCase([1, 1, 3], 2, 3, false),
  logMatchCase([1, 1, 3], 1, 2, false),
  logMatchCase([1, 1, 3], 4, 3, false),
  logMatchCase([1, 1, 3], 9, 3, false),
  logMatchCase([1, 1, 3], 0, 0, true),
  logMatchCase([], 0, 0, true),
  logMatchCase([], 1, 1, false),
  logMatchCase(repeated(2, 300), 1, 2, true),
  logMatchCase(repeated(2, 300), 300, 2, true),
  logMatchCase(repeated(2, 300), 301, 2, false),
  logMatchCase([1, 1, 3], 1, 1, true, { commitIndex: 3 }),
  logMatchCase([1, 1, 3], 3, 3, true, { durableIndex: 1 }),
  logMatchCase([1, 1, 3], 3, 4, false, { commitIndex: 2 }),
  logMatchCase([1, 1, 3], 3, 3, true, { snapshotIndex: 2 }),
  logMatchCase([1, 1, 3], 3, 4, false, { snapshotIndex: 2 }),
  logMatchCase([1, 1, 3], 2, 1, true, { snapshotIndex: 2 }),
  logMatchCase([1, 1, 3], 1, 1, ANY_RESULT, { snapshotIndex: 2 }),
  logMatchCase([1, 1, 3], 3, 3, true, { snapshotIndex: 3 }),
  logMatchCase([1, 1, 3], 900, 3, false, { snapshotIndex: 3 }),
];

/** A follower's log, and a request that passes the consistency check. */
interface Request extends LogState {
  readonly log: Terms;
  readonly prevLogIndex: LogIndex;
  readonly entries: Terms;
  readonly leaderCommit?: LogIndex;
}

function describeRequest(given: Request): string {
  const { log, prevLogIndex, entries, leaderCommit } = given;
  const content = entries.length === 0 ? "no entries" : `the entries ${formatLog(entries)}`;
  const commit = leaderCommit === undefined ? "" : `, leaderCommit ${leaderCommit}`;
  return (
    `The follower's log is ${formatState(log, given)}. ` +
    `AppendEntries has prevLogIndex ${prevLogIndex}${commit} and ${content}.`
  );
}

function requestOf({ log, prevLogIndex, entries, leaderCommit = 0 }: Request): AppendEntries {
  const sent = entries.map((term, at) => command(prevLogIndex + 1 + at, term));
  return append(LEADER_TERM, [prevLogIndex, log[prevLogIndex - 1] ?? 0], sent, { leaderCommit });
}

interface Append extends Request {
  readonly result: Terms;
  readonly deletedFrom?: LogIndex;
}

const isIntact = ({ index, term, kind, data }: Entry): boolean =>
  kind === "command" && String(data) === String(command(index, term).data);

function describeAppend(log: Terms, deletedFrom: LogIndex | undefined): string {
  const deleted =
    deletedFrom === undefined ? "nothing" : `its entries from index ${deletedFrom} on`;
  return `The follower deletes ${deleted}, and then has the log ${formatLog(log)}.`;
}

function appendCase(given: Append): Case {
  const { log, result, deletedFrom, snapshotIndex = 0 } = given;
  return {
    situation: describeRequest(given),
    expected: describeAppend(result, deletedFrom),
    run() {
      const node = followerWith(LEADER_TERM, log, given);
      const request = requestOf(given);
      const { commitIndex } = node.raft.status();
      const [truncation] = observations(node.receive(1, request), "log-truncated");
      if (JSON.stringify(request) !== JSON.stringify(requestOf(given)))
        return "The function modifies `entries`, which is read-only.";
      if (!node.raft.entries(0, Infinity).every(isIntact))
        return "The follower stores an entry without its command: append the whole entry.";
      if (node.raft.status().commitIndex !== commitIndex)
        return "The follower commits entries that the leader has not committed.";
      return describeAppend([...log.slice(0, snapshotIndex), ...node.terms], truncation?.fromIndex);
    },
  };
}

export const APPEND_CASES: readonly Case[] = [
  { log: [1], prevLogIndex: 1, entries: [2], result: [1, 2] },
  { log: [], prevLogIndex: 0, entries: [1, 1, 2], result: [1, 1, 2] },
  { log: [1, 1], prevLogIndex: 2, entries: [], result: [1, 1] },
  { log: [1, 1], prevLogIndex: 1, entries: [], result: [1, 1] },
  { log: [1, 1, 1], prevLogIndex: 0, entries: [1], result: [1, 1, 1] },
  { log: [1, 2], prevLogIndex: 0, entries: [1, 2], result: [1, 2] },
  { log: [1, 2], prevLogIndex: 1, entries: [2, 2, 3], result: [1, 2, 2, 3] },
  { log: [1, 2], prevLogIndex: 1, entries: [3], result: [1, 3], deletedFrom: 2 },
  { log: [1, 2, 2, 2], prevLogIndex: 1, entries: [3], result: [1, 3], deletedFrom: 2 },
  { log: [1, 3, 3], prevLogIndex: 1, entries: [2, 4], result: [1, 2, 4], deletedFrom: 2 },
  { log: [1, 1, 2], prevLogIndex: 0, entries: [1, 1, 3, 3], result: [1, 1, 3, 3], deletedFrom: 3 },
  { log: repeated(1, 300), prevLogIndex: 0, entries: [2], result: [2], deletedFrom: 1 },
  { log: repeated(1, 200), prevLogIndex: 100, entries: repeated(1, 200), result: repeated(1, 300) },
  {
    log: [1, 1, 2],
    snapshotIndex: 2,
    prevLogIndex: 0,
    entries: [1, 1, 2, 3],
    result: [1, 1, 2, 3],
  },
  { log: [1, 1, 2], commitIndex: 3, prevLogIndex: 0, entries: [1, 1], result: [1, 1, 2] },
  { log: [1, 1], commitIndex: 2, prevLogIndex: 0, entries: [1, 1, 2], result: [1, 1, 2] },
  { log: [1, 2], commitIndex: 1, prevLogIndex: 0, entries: [1, 3], result: [1, 3], deletedFrom: 2 },
  { log: [1, 2], snapshotIndex: 1, prevLogIndex: 1, entries: [3], result: [1, 3], deletedFrom: 2 },
  { log: [1, 1, 2], snapshotIndex: 3, prevLogIndex: 0, entries: [1], result: [1, 1, 2] },
  { log: [1, 2], durableIndex: 1, prevLogIndex: 1, entries: [2, 2], result: [1, 2, 2] },
  { log: [1, 2], durableIndex: 1, prevLogIndex: 1, entries: [3], result: [1, 3], deletedFrom: 2 },
  { log: [1, 5, 5], prevLogIndex: 1, entries: [5], result: [1, 5, 5] },
  {
    log: [1],
    snapshotIndex: 1,
    prevLogIndex: 1,
    entries: repeated(1, 299),
    result: repeated(1, 300),
  },
].map((each) => appendCase(each));

function followCommitCase(given: Request & { readonly after: LogIndex }): Case {
  return {
    situation: describeRequest(given),
    expected: `commitIndex is ${given.after}.`,
    run() {
      const node = followerWith(LEADER_TERM, given.log, given);
      const before = node.raft.status().commitIndex;
      node.receive(1, requestOf(given));
      return describeCommit(node, before);
    },
  };
}

export const FOLLOW_COMMIT_CASES: readonly Case[] = [
  { log: [5], prevLogIndex: 1, entries: [], leaderCommit: 1, after: 1 },
  { log: [5], prevLogIndex: 1, entries: [5], leaderCommit: 0, after: 0 },
  { log: [5], prevLogIndex: 1, entries: [5, 5], leaderCommit: 2, after: 2 },
  { log: [5], prevLogIndex: 1, entries: [5], leaderCommit: 900, after: 2 },
  { log: [1, 2], prevLogIndex: 2, entries: [], leaderCommit: 2, after: 2 },
  { log: [1, 2, 2], prevLogIndex: 1, entries: [], leaderCommit: 3, after: 1 },
  { log: [1, 1, 2], prevLogIndex: 1, entries: [1], leaderCommit: 3, after: 2 },
  { log: [1, 5], commitIndex: 2, prevLogIndex: 2, entries: [], leaderCommit: 2, after: 2 },
  { log: [1, 1], commitIndex: 2, prevLogIndex: 2, entries: [5], leaderCommit: 1, after: 2 },
  { log: [1, 1, 1], commitIndex: 2, prevLogIndex: 1, entries: [], leaderCommit: 3, after: 2 },
  { log: [1, 1, 1], commitIndex: 2, prevLogIndex: 2, entries: [], leaderCommit: 3, after: 2 },
  { log: [1, 1, 2], snapshotIndex: 2, prevLogIndex: 0, entries: [1], leaderCommit: 1, after: 2 },
  { log: [1, 1], snapshotIndex: 2, prevLogIndex: 2, entries: [5], leaderCommit: 3, after: 3 },
  { log: repeated(1, 300), prevLogIndex: 300, entries: [5], leaderCommit: 280, after: 280 },
].map((each) => followCommitCase(each));
