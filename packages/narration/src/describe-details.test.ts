/** Tests the descriptions of messages and low-level steps in traces. */
import {
  BLANK_SUMMARY,
  EMPTY_VIEW,
  type MessageSummary,
  type ObservationBody,
} from "@raftarium/observer";
import { appended, committed, entry, observer, role } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { describeObservation, messageText, spansToText } from "./index.ts";

const APPEND: MessageSummary = {
  ...BLANK_SUMMARY,
  kind: "append",
  term: 3,
  prevLogIndex: 7,
  prevLogTerm: 2,
};

test.each<[Partial<MessageSummary>, string]>([
  [{ entryCount: 1, leaderCommit: 6 }, "append, term 3: 1 entry after 7:2, commit 6"],
  [{ entryCount: 4 }, "append, term 3: 4 entries after 7:2, commit 0"],
  [{ reply: true, success: true, matchIndex: 9 }, "append reply, term 3: has index 9"],
  [{ reply: true, matchIndex: 5 }, "append reply, term 3: no, try from 5"],
  [{ kind: "vote" }, "vote, term 3: its log ends with 7:2"],
  [{ kind: "vote", reply: true, success: true }, "vote reply, term 3: yes"],
  [{ kind: "pre-vote" }, "pre-vote, term 3: its log ends with 7:2"],
  [{ kind: "pre-vote", reply: true }, "pre-vote reply, term 3: no"],
  [{ kind: "snapshot", offset: 512 }, "snapshot, term 3: of index 7, from byte 512"],
  [{ kind: "snapshot", reply: true, offset: 512 }, "snapshot reply, term 3: has it up to byte 512"],
  [{ kind: "snapshot", reply: true, success: true }, "snapshot reply, term 3: installed"],
  [{ kind: "transfer" }, "transfer, term 3: campaign now"],
  [{ kind: "read-index" }, "read-index, term 3: as of which index may be read?"],
  [
    { kind: "read-index", reply: true, success: true, matchIndex: 8 },
    "read-index reply, term 3: yes, as of index 8",
  ],
  [{ kind: "read-index", reply: true, matchIndex: 8 }, "read-index reply, term 3: no"],
  [{ kind: "heartbeat", leaderCommit: 6 }, "heartbeat, term 3: commit 6"],
  [
    { kind: "heartbeat", reply: true, success: true, matchIndex: 9 },
    "heartbeat reply, term 3: has index 9",
  ],
])("messageText describes the message %j", (message, expected) => {
  expect(messageText({ ...APPEND, ...message })).toBe(expected);
});

/** Describes an observation from node 1 of an otherwise unknown cluster. */
const textOf = (body: ObservationBody): string | undefined => {
  const event = describeObservation(observer()(1, body), EMPTY_VIEW);
  return event === null ? undefined : spansToText(event.words({ many: false, count: event.count }));
};

test.each<[ObservationBody, string]>([
  [role("follower", 3, { why: { kind: "heard-term", from: 2 } }), "heard of term 3 from node 2"],
  [role("follower", 3, { why: { kind: "became-voter" } }), "became a voter"],
  [role("follower", 3, { reason: "so it is" }), "is a follower in term 3: so it is"],
  [
    { kind: "votes-changed", term: 4, preVote: false, granted: [1, 2], rejected: [] },
    "has the votes of 1 and 2 for term 4",
  ],
  [
    { kind: "votes-changed", term: 4, preVote: true, granted: [], rejected: [2, 3] },
    "has no pre-votes for term 4, refused by 2 and 3",
  ],
  [appended(entry(7, 3, "·"), entry(8, 3, "k=v")), "appended 7:3 ·, 8:3 k=v"],
  [
    { kind: "entries-omitted", runs: [{ firstIndex: 7, count: 90, term: 3 }] },
    "appended 90 from 7:3",
  ],
  [committed(1), "knows that index 1 is committed"],
  [committed(7), "knows that indexes 1 to 7 are committed"],
  [{ kind: "applied", appliedIndex: 7, rows: [] }, "applied all through index 7"],
])("a trace describes the observation %j", (body, expected) => {
  expect(textOf(body)).toBe(expected);
});

test("timer and connection changes have no description", () => {
  expect(textOf({ kind: "timer-changed", timer: null })).toBe(undefined);
  expect(textOf({ kind: "connection-changed", peerId: 2, state: "ready" })).toBe(undefined);
});
