/** Tests the descriptions of messages and low-level steps in traces. */
import {
  BLANK_SUMMARY,
  EMPTY_VIEW,
  type MessageSummary,
  type ObservationBody,
} from "@raftarium/observer";
import {
  appended,
  committed,
  entry,
  createObservationStamper,
  role,
} from "@raftarium/observer/testing";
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
  [{ entryCount: 1, leaderCommit: 6 }, "AppendEntries, term 3: 1 entry after 7:2, commit 6"],
  [{ entryCount: 4 }, "AppendEntries, term 3: 4 entries after 7:2, commit 0"],
  [
    { reply: true, success: true, matchIndex: 9 },
    "AppendEntries reply, term 3: accepted, match index 9",
  ],
  [{ reply: true, matchIndex: 5 }, "AppendEntries reply, term 3: rejected, hint index 5"],
  [{ reply: true }, "AppendEntries reply, term 3: rejected"],
  [{ kind: "vote" }, "RequestVote, term 3: last log entry 7:2"],
  [{ kind: "vote", reply: true, success: true }, "RequestVote reply, term 3: granted"],
  [{ kind: "pre-vote" }, "PreVote, term 3: last log entry 7:2"],
  [{ kind: "pre-vote", reply: true }, "PreVote reply, term 3: rejected"],
  [{ kind: "snapshot", offset: 512 }, "InstallSnapshot, term 3: last included index 7, offset 512"],
  [
    { kind: "snapshot", reply: true, offset: 512 },
    "InstallSnapshot reply, term 3: next offset 512",
  ],
  [{ kind: "snapshot", reply: true, success: true }, "InstallSnapshot reply, term 3: installed"],
  [{ kind: "transfer" }, "TimeoutNow, term 3"],
  [{ kind: "read-index" }, "ReadIndex request, term 3"],
  [
    { kind: "read-index", reply: true, success: true, matchIndex: 8 },
    "ReadIndex reply, term 3: read index 8",
  ],
  [{ kind: "read-index", reply: true, matchIndex: 8 }, "ReadIndex reply, term 3: rejected"],
  [{ kind: "heartbeat", leaderCommit: 6 }, "Heartbeat, term 3: commit 6"],
  [
    { kind: "heartbeat", reply: true, success: true, matchIndex: 9 },
    "Heartbeat reply, term 3: accepted, match index 9",
  ],
])("messageText describes the message %j", (message, expected) => {
  expect(messageText({ ...APPEND, ...message })).toBe(expected);
});

/** Describes an observation from node 1 of an otherwise unknown cluster. */
const textOf = (body: ObservationBody): string | undefined => {
  const event = describeObservation(createObservationStamper()(1, body), EMPTY_VIEW);
  return event === null ? undefined : spansToText(event.words({ many: false, count: event.count }));
};

test.each<[ObservationBody, string]>([
  [role("follower", 3, { why: { kind: "heard-term", from: 2 } }), "discovered term 3 from node 2"],
  [role("follower", 3, { why: { kind: "became-voter" } }), "became a voter"],
  [role("follower", 3, { reason: "so it is" }), "is a follower in term 3: so it is"],
  [
    { kind: "votes-changed", term: 4, preVote: false, granted: [1, 2], rejected: [] },
    "counted votes for term 4: granted by 1 and 2",
  ],
  [
    { kind: "votes-changed", term: 4, preVote: true, granted: [], rejected: [2, 3] },
    "counted pre-votes for term 4: none granted, rejected by 2 and 3",
  ],
  [
    appended({ ...entry(7, 3, "·"), kind: "no-op" }, entry(8, 3, "k=v")),
    "appended 7:3 no-op, 8:3 k=v",
  ],
  [
    { kind: "entries-omitted", runs: [{ firstIndex: 7, count: 90, term: 3 }] },
    "appended 90 entries from 7:3",
  ],
  [committed(1), "advanced its commit index to 1"],
  [committed(7), "advanced its commit index to 7"],
  [{ kind: "applied", appliedIndex: 7, rows: [] }, "applied entries through index 7"],
])("a trace describes the observation %j", (body, expected) => {
  expect(textOf(body)).toBe(expected);
});

test("timer and connection changes have no description", () => {
  expect(textOf({ kind: "timer-changed", timer: null })).toBe(undefined);
  expect(textOf({ kind: "connection-changed", peerId: 2, state: "ready" })).toBe(undefined);
});
