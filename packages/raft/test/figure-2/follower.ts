/** The cases of the receiver of AppendEntries (section 5.3). */
import type { Core } from "../../src/core.ts";
import type { LogIndex, Term } from "../../src/index.ts";
import { append } from "../../src/testing/messages.ts";
import { command, Driver, logOf, observations, optionsFor, recovered } from "../driver.ts";
import { formatLog, repeated, type Case, type Terms } from "./case.ts";

const LEADER_TERM = 5;

function followerWith(log: Terms, snapshotIndex: LogIndex = 0): Driver {
  const state = recovered(LEADER_TERM, logOf(...log), { commitIndex: snapshotIndex });
  const node = new Driver(optionsFor(2, { recovered: state, observing: true }));
  node.tick();
  if (snapshotIndex > 0) node.step({ kind: "snapshot-saved", index: snapshotIndex });
  return node;
}

function logMatchCase(log: Terms, index: LogIndex, term: Term, expected: boolean): Case {
  return {
    situation:
      `The follower's log is ${formatLog(log)}. ` +
      `AppendEntries has prevLogIndex ${index} and prevLogTerm ${term}.`,
    expected: String(expected),
    run: () => String((followerWith(log).raft.inside() as Core).logMatches(index, term)),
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
];

interface Append {
  readonly log: Terms;
  readonly prevLogIndex: LogIndex;
  readonly entries: Terms;
  readonly result: Terms;
  readonly deletedFrom?: LogIndex;
  /** The last index of `log` that a snapshot has replaced. */
  readonly snapshotIndex?: LogIndex;
}

function describeAppend(log: Terms, deletedFrom: LogIndex | undefined): string {
  const deleted =
    deletedFrom === undefined ? "nothing" : `its entries from index ${deletedFrom} on`;
  return `The follower deletes ${deleted}, and then has the log ${formatLog(log)}.`;
}

function appendCase(given: Append): Case {
  const { log, prevLogIndex, entries, result, deletedFrom, snapshotIndex = 0 } = given;
  const compacted =
    snapshotIndex === 0 ? "" : `, of which a snapshot has replaced ${snapshotIndex} entries`;
  const content = entries.length === 0 ? "no entries" : `the entries ${formatLog(entries)}`;
  return {
    situation:
      `The follower's log is ${formatLog(log)}${compacted}. ` +
      `AppendEntries has prevLogIndex ${prevLogIndex} and ${content}.`,
    expected: describeAppend(result, deletedFrom),
    run() {
      const node = followerWith(log, snapshotIndex);
      const sent = entries.map((term, at) => command(prevLogIndex + 1 + at, term));
      const request = append(LEADER_TERM, [prevLogIndex, log[prevLogIndex - 1] ?? 0], sent);
      const [truncation] = observations(node.receive(1, request), "log-truncated");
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
].map((each) => appendCase(each));
