/** Tests what a node is said to hold back while it waits for its disk. */
import { expect, test } from "vitest";
import { diagnoseNode } from "./diagnose-node.ts";
import type { MessageSummary, ObservationBody } from "./index.ts";
import { appended, clusterOf, entry, message, role } from "./testing/index.ts";

const configuration = { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} };
const FOLLOWER = { configuration, term: 1, leaderId: 2 };
const FROZEN: ObservationBody = { kind: "speed-changed", speed: 1, frozen: true };
const VOTED = role("follower", 2, { votedFor: 3 });
const CAMPAIGNED = role("candidate", 2, { votedFor: 1 });
const FOLLOWED = role("follower", 2, { leaderId: 3 });

const sent = (summary: Partial<MessageSummary>): ObservationBody => ({
  kind: "message-sent",
  ...message(1, 3, 1, { term: 2, reply: true, ...summary }),
});

/** Returns what node 1 holds back in a frozen cluster, or "nothing" if it does not wait. */
function findWithheld(bodies: readonly ObservationBody[], kind: "write" | "request" = "write") {
  const events = [{ id: 1, kind, source: 1, leftUs: 5 }];
  const held: ObservationBody = { kind: "timer-held", leftUs: 9, delayed: { events } };
  const specs = [...bodies, held].map((body) => [1, body] as const);
  const view = clusterOf([FOLLOWER, FOLLOWER, FOLLOWER], [[0, FROZEN], ...specs]);
  const diagnosis = diagnoseNode(view, 1);
  return diagnosis?.kind === "disk-waits" ? diagnosis.withheld : "nothing";
}

test.each<[string, string | null, ...ObservationBody[]]>([
  ["has not changed", "nothing"],
  ["has appended an entry", "acknowledgment", appended(entry(1))],
  ["has appended an entry without a leader", null, appended(entry(1)), role("follower", 1)],
  ["leads", null, CAMPAIGNED, role("leader", 2, { leaderId: 1, votedFor: 1 }), appended(entry(1))],
  ["follows a new leader", "acknowledgment", FOLLOWED],
  ["has answered that leader", "nothing", FOLLOWED, sent({ kind: "heartbeat" })],
  ["follows another leader of its term", "nothing", role("follower", 1, { leaderId: 3 })],
  ["has only learned of a term", "nothing", role("follower", 2)],
  ["campaigns", "campaign", CAMPAIGNED],
  ["has asked for votes", "nothing", CAMPAIGNED, sent({ kind: "vote", reply: false })],
  ["has voted", "vote", VOTED],
  ["has sent its vote", "nothing", VOTED, sent({ kind: "vote", success: true })],
  ["has sent only a refusal", "vote", VOTED, sent({ kind: "vote", success: false })],
  ["has answered only a pre-vote", "vote", VOTED, sent({ kind: "pre-vote", success: true })],
  ["has answered only an earlier term", "vote", VOTED, sent({ kind: "heartbeat", term: 1 })],
  ["may have sent its vote", "nothing", VOTED, { kind: "messages-omitted", count: 1, bytes: 1 }],
])("with a delayed write, a node that %s holds back %s", (_title, withheld, ...bodies) => {
  expect(findWithheld(bodies)).toBe(withheld);
});

test("a write that nothing delays is no wait", () => {
  expect(findWithheld([VOTED], "request")).toBe("nothing");
});
