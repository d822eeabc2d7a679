/** Tests that the tracer reports no violation for a correct voter whose vote waits for its disk. */
import { BLANK_SUMMARY, EMPTY_NODE, type ObservationBody } from "@raftarium/observer";
import { expect, test } from "vitest";
import { RuleTracer } from "./tracer.ts";

const VOTE = { ...BLANK_SUMMARY, kind: "vote", term: 1 } as const;
const idOf = (source: number) => ({ source, incarnation: 1, sequence: 1 });

const request = (source: number): ObservationBody => ({
  kind: "message-received",
  id: idOf(source),
  target: 1,
  sentAtUs: 0,
  message: VOTE,
});
const vote = (votedFor: number): ObservationBody => ({
  kind: "role-changed",
  role: "follower",
  term: 1,
  leaderId: null,
  votedFor,
  reason: "",
});
const grant = (target: number): ObservationBody => ({
  kind: "message-sent",
  id: idOf(1),
  target,
  message: { ...VOTE, reply: true, success: true },
});

/** Returns the effect of node 1's last decision. Each of its processes starts with an empty disk. */
function lastEffectOf(...processes: readonly ObservationBody[][]): string | undefined {
  const tracer = new RuleTracer();
  for (const [at, bodies] of processes.entries()) {
    const process = { nodeId: 1, incarnation: at + 1 };
    const start = { kind: "node-view", view: { ...EMPTY_NODE, ...process } } as const;
    for (const [sequence, body] of [start, ...bodies].entries())
      tracer.take({ ...process, sequence, timeUs: at * 100 + sequence, body });
  }
  return tracer.decisions.at(-1)?.effect;
}

test("a vote that is lost in a crash binds the voter only if it was sent", () => {
  const second = [request(3), vote(3), grant(3)];
  expect(lastEffectOf([request(2), vote(2)], second)).toBe("notable");
  expect(lastEffectOf([request(2), vote(2), grant(2)], second)).toBe("violated");
});

test("a vote is checked against the voter's log at the first request, and not at a duplicate", () => {
  const entries = [{ index: 1, term: 1, kind: "no-op", description: "" }] as const;
  const append = { kind: "log-appended", entries } as const;
  expect(lastEffectOf([request(2), vote(2), append, request(2), grant(2)])).toBe("notable");
  expect(lastEffectOf([append, request(2), vote(2), grant(2)])).toBe("violated");
});
