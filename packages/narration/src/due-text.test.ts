/** Tests the descriptions of pending messages. */
import { BLANK_SUMMARY, newFlight, type MessageSummary } from "@raftarium/observer";
import { expect, test } from "vitest";
import { dueText } from "./due-text.ts";

const vote = { kind: "vote", reply: true } as const;
const append = { kind: "append", prevLogIndex: 6 } as const;
const CASES: readonly (readonly [Partial<MessageSummary>, string])[] = [
  [{ ...append, entryCount: 1 }, "Node 2's entry 7 reaches node 3"],
  [{ ...append, entryCount: 3 }, "Node 2's batch of entries 7 to 9 reaches node 3"],
  [{ ...vote, success: true }, "Node 2's vote reaches node 3"],
  [vote, "Node 2's refusal reaches node 3"],
  [{ kind: "heartbeat" }, "Node 2's heartbeat reaches node 3"],
];

test.each(CASES)("dueText describes the pending message %o", (message, text) => {
  const flight = newFlight({
    id: { source: 2, incarnation: 1, sequence: 1 },
    target: 3,
    message: { ...BLANK_SUMMARY, ...message },
    sentAtUs: 0,
  });
  expect(dueText({ kind: "message", flight, leftUs: 0 })).toBe(text);
});
