/** Tests which state a node must keep across a restart, and which it may lose. */
import { expect, test } from "vitest";
import type { MessageSummary, NodeView, ObservationBody } from "@raftarium/observer";
import { entry, message, nodeView, createObservationStamper } from "@raftarium/observer/testing";
import { createObservationChecker } from "./observation-checks.ts";

const LOG = [1, 2, 2].map((term, at) => entry(at + 1, term));

const view = (part: Partial<NodeView> = {}) => nodeView(1, { term: 2, entries: LOG, ...part });

const sent = (of: Partial<MessageSummary>): ObservationBody => ({
  kind: "message-sent",
  ...message(1, 2, 1, of),
});

/** Returns the kinds of violation when a node emits `first` and then restarts with `second`. */
function lostState(first: readonly ObservationBody[], second: ObservationBody, restarts = true) {
  const checker = createObservationChecker({ restarts });
  const emit = createObservationStamper();
  for (const body of first) checker.observe(emit(1, body));
  checker.observe(emit(1, second, 2));
  return checker.violations.map(({ facts }) => facts?.kind);
}

const voted = sent({ kind: "vote", reply: true, term: 3, success: true });
const acknowledged = sent({ kind: "append", reply: true, term: 2, success: true, matchIndex: 3 });

test("a restarted node must keep the term of its messages, except for pre-votes", () => {
  expect(lostState([view(), voted], view({ term: 2 }))).toEqual(["forgot-term"]);
  expect(lostState([view(), sent({ kind: "pre-vote", term: 3 })], view())).toEqual([]);
  expect(lostState([view()], view({ term: 1 }))).toEqual([]);
});

test("a restarted node must keep its vote, whether for another node or for itself", () => {
  expect(lostState([view(), voted], view({ term: 3 }))).toEqual(["forgot-vote"]);
  expect(lostState([view(), voted], view({ term: 3, votedFor: 2 }))).toEqual([]);
  expect(lostState([view(), voted], view({ term: 4 }))).toEqual([]);
  const voteRequest = sent({ kind: "vote", term: 3 });
  expect(lostState([view(), voteRequest], view({ term: 3 }))).toEqual(["forgot-vote"]);
});

test("a restarted node must keep acknowledged entries unless a later leader replaced them", () => {
  const short = view({ entries: LOG.slice(0, 2) });
  expect(lostState([view(), acknowledged], short)).toEqual(["forgot-entries"]);
  expect(lostState([view(), acknowledged], view())).toEqual([]);
  expect(lostState([view()], short)).toEqual([]);
  const truncated: ObservationBody = { kind: "log-truncated", fromIndex: 3 };
  expect(lostState([view(), acknowledged, truncated], short)).toEqual([]);
  const snapshot = view({ entries: [], lastIndex: 3, snapshotIndex: 3, snapshotTerm: 2 });
  expect(lostState([view(), acknowledged], snapshot)).toEqual([]);
});

test("lost state is not reported when the restarts option is off", () => {
  expect(lostState([view(), voted], view({ term: 0, entries: [] }), false)).toEqual([]);
});
