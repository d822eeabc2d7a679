/** Tests that a reply is explained only by what the state of a changed node supports. */
import { BLANK_SUMMARY, EDITED, EMPTY_NODE, createFold, nodeById } from "@raftarium/observer";
import type { BodyOf, ClusterNode, MessageSummary } from "@raftarium/observer";
import { expect, test } from "vitest";
import { formatVerdict, type ReceivedRequest } from "./decision.ts";
import { explainReply } from "./replies.ts";
import { explainRetry } from "./retries.ts";

const BUGS = [EDITED, "a planted bug"];

/** Explains the reply of node 1, which is in term 2 and has two entries of term 1, to node 2. */
function explain(
  bug: string,
  fields: Partial<MessageSummary>,
  refusal?: ReceivedRequest["refusal"],
): string {
  const entries = [1, 2].map(
    (index) => ({ index, term: 1, kind: "no-op", description: "" }) as const,
  );
  const receiver = { ...EMPTY_NODE, nodeId: 1, term: 2, firstIndex: 1, lastIndex: 2, entries, bug };
  const message = { ...BLANK_SUMMARY, term: 2, ...fields };
  const request = {
    key: "",
    atUs: 0,
    senderId: 2,
    message,
    receiver: nodeOf(receiver),
    ...(refusal && { refusal }),
  };
  return formatVerdict(1, explainReply(request, { ...message, reply: true, success: !refusal })!);
}

function nodeOf(view: BodyOf<"node-view">["view"]): ClusterNode {
  const fold = createFold();
  fold.apply({
    nodeId: 1,
    incarnation: 1,
    sequence: 0,
    timeUs: 0,
    body: { kind: "node-view", view },
  });
  return nodeById(fold.snapshot(), 1)!;
}

test.each(BUGS)("a node with %s blames a candidate's log only if it is behind", (bug) => {
  const refuse = (prevLogTerm: number) =>
    explain(bug, { kind: "vote", prevLogIndex: 1, prevLogTerm }, "longer-log");
  expect(refuse(1)).toBe(
    "Node 1 refuses node 2 a vote, because node 2's log is shorter than its own (last index 1 against 2, both in term 1).",
  );
  expect(refuse(2)).toBe("Node 1 refuses node 2 a vote.");
});

test.each(BUGS)("a node with %s is not said to match at an entry that it lacks", (bug) => {
  expect(explain(bug, { kind: "heartbeat", prevLogIndex: 5, prevLogTerm: 2 })).toBe(
    "Node 1 accepts AppendEntries with prevLogIndex 5.",
  );
});

test("a user's value that looks like the two forms of a word is quoted unchanged", () => {
  const write = { key: "k", value: "{a|b}", scope: "one", deletes: false } as const;
  const retry = { write, firstIndex: 3, index: 5, between: null };
  expect(formatVerdict(1, explainRetry({ ...retry, isExecuted: true }))).toBe(
    "Node 1 executes entry 5 (k = {a|b}), although it is a retry of entry 3.",
  );
});
