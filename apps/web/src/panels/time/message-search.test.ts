/** Tests for message search queries in the time diagram. */
import type { MessageFlight } from "@raftarium/observer";
import { expect, test } from "vitest";
import { createMessageMatcher, describeFlight } from "./message-search.ts";

const REPLY = {
  source: 2,
  target: 3,
  message: { kind: "append", reply: true, term: 30, success: true, matchIndex: 7 },
  end: null,
} as MessageFlight;

test.each([
  ["term 30", true],
  ["Reply  TERM  30", true],
  ["node 3 app", true],
  ["7", true],
  ["term 3", false],
  ["term 7", false],
  ["node 7", false],
])("the query '%s' matches an AppendEntries reply of term 30 for index 7: %s", (query, isFound) => {
  expect(createMessageMatcher(query)?.(REPLY), describeFlight(REPLY).join(" ")).toBe(isFound);
});

test.each(["pre-vote", "PreVote"])("the query '%s' matches a PreVote reply", (query) => {
  const flight = { ...REPLY, message: { ...REPLY.message, kind: "pre-vote" } } as MessageFlight;
  expect(createMessageMatcher(query)?.(flight)).toBe(true);
});

test.each(["vote no", "vote rejected"])("the query '%s' matches only a rejected vote", (query) => {
  const matches = [true, false].map((success) =>
    createMessageMatcher(query)?.({
      ...REPLY,
      message: { ...REPLY.message, kind: "vote", success },
    }),
  );
  expect(matches).toEqual([false, true]);
});
