/** Tests the descriptions of pending events. */
import { BLANK_SUMMARY, newFlight, type MessageSummary } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { formatPendingEvent } from "./due-text.ts";

const vote = { kind: "vote", reply: true } as const;
const append = { kind: "append", prevLogIndex: 6 } as const;
const CASES: readonly (readonly [Partial<MessageSummary>, string])[] = [
  [{ ...append, entryCount: 1 }, "AppendEntries 2 → 3 (entry 7)"],
  [{ ...append, entryCount: 3 }, "AppendEntries 2 → 3 (entries 7 to 9)"],
  [{ ...vote, success: true }, "RequestVote reply 2 → 3 (granted)"],
  [vote, "RequestVote reply 2 → 3 (rejected)"],
  [{ kind: "heartbeat" }, "Heartbeat 2 → 3"],
];

test.each(CASES)("formatPendingEvent describes the pending message %o", (message, text) => {
  const flight = newFlight({
    id: { source: 2, incarnation: 1, sequence: 1 },
    target: 3,
    message: { ...BLANK_SUMMARY, ...message },
    sentAtUs: 0,
  });
  expect(formatPendingEvent({ kind: "message", flight, leftUs: 0 })).toBe(text);
});

test.each([
  ["write", "Node 2's write to disk"],
  ["request", "Forwarded request 2 → 1"],
] as const)("formatPendingEvent describes a delayed %s", (kind, text) => {
  const node = clusterOf(1).nodes[0]!;
  expect(formatPendingEvent({ kind, id: 1, source: 2, leftUs: 0, node })).toBe(text);
});
