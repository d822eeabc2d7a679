/** Tests the list of pending events and the stop conditions of a run. */
import { describe, expect, test } from "vitest";
import { createHeldReport, pendingEventsOf, type PendingEvent } from "./due.ts";
import { isStopConditionMet } from "./compare.ts";
import type { MessageSummary } from "./observation.ts";
import * as fixtures from "./testing/index.ts";

const leads = (nodeId: number, term: number): fixtures.ObservationSpec => [
  nodeId,
  fixtures.role("leader", term, { leaderId: nodeId }),
];

/** Returns the view of a frozen three-node cluster led by node 1, after the given observations. */
function frozen(...more: readonly fixtures.ObservationSpec[]) {
  const time = { kind: "speed-changed", speed: 1, frozen: true } as const;
  return fixtures.clusterOf(3, [leads(1, 2), [0, time], ...more]);
}

/** Creates an observation of a message that has reached node 3 but has not been delivered yet. */
function pendingMessage(
  sequence: number,
  leftUs: number | undefined,
  message: Partial<MessageSummary>,
): fixtures.ObservationSpec {
  const left = leftUs === undefined ? {} : { leftUs };
  const flight = { ...fixtures.message(2, 3, sequence, message), sentAtUs: sequence, dueAtUs: 0 };
  return [3, { kind: "message-arriving", ...flight, ...left }];
}

const vote = { kind: "vote", reply: true, success: true } as const;

function nameOf(due: PendingEvent): string {
  return due.kind === "message" ? `message ${due.flight.key}` : `${due.kind} ${due.node.nodeId}`;
}

describe("pendingEventsOf", () => {
  test("a delayed event precedes a simultaneous timer, until a report no longer has it", () => {
    const write = { id: 1, kind: "write", source: 2, leftUs: 4000 } as const;
    const reports: fixtures.ObservationSpec[] = [
      [1, createHeldReport(4000)],
      [2, createHeldReport(null, [write])],
    ];
    expect(pendingEventsOf(frozen(...reports)).map(nameOf)).toEqual(["write 2", "timer 1"]);
    const done = frozen(...reports, [2, createHeldReport(null)]);
    expect(pendingEventsOf(done).map(nameOf)).toEqual(["timer 1"]);
    const thawed = frozen(...reports, [0, { kind: "speed-changed", speed: 1, frozen: false }]);
    expect(pendingEventsOf(thawed).map(nameOf)).not.toContain("write 2");
  });

  test("pending events are sorted by time, with messages before simultaneous timers and held messages last", () => {
    const view = frozen(
      [1, { kind: "timer-held", leftUs: 30_000 }],
      [3, { kind: "timer-held", leftUs: 4000 }],
      [2, { kind: "timer-held", leftUs: null }],
      pendingMessage(1, undefined, { kind: "heartbeat" }),
      pendingMessage(3, 4000, { ...vote, success: false }),
      pendingMessage(2, 4000, vote),
      pendingMessage(4, 0, { kind: "append", prevLogIndex: 6, entryCount: 1 }),
    );
    expect(pendingEventsOf(view).map(nameOf)).toEqual([
      "message 2.1.4",
      "message 2.1.2",
      "message 2.1.3",
      "timer 3",
      "timer 1",
      "message 2.1.1",
    ]);
  });

  test("messages and timers of a paused node are not listed as due", () => {
    const held = { kind: "timer-held", leftUs: 4000 } as const;
    const view = frozen([3, held], pendingMessage(1, 0, vote), [3, fixtures.health("paused")]);
    expect(pendingEventsOf(view)).toEqual([]);
  });

  test("a duplicate of a delivered message is listed as pending again", () => {
    const [target, arriving] = pendingMessage(1, 0, vote);
    if (arriving.kind !== "message-arriving") throw new Error("expected a message");
    const { dueAtUs: _, leftUs: __, ...flight } = arriving;
    const received = { ...flight, kind: "message-received" } as const;
    expect(pendingEventsOf(frozen([target, arriving], [target, received]))).toEqual([]);
    const copied = frozen([target, arriving], [target, received], [target, arriving]);
    expect(pendingEventsOf(copied).map(nameOf)).toEqual(["message 2.1.1"]);
  });
});

describe("run conditions", () => {
  test("the leader stop condition is met only by a different leader or a different term", () => {
    expect(isStopConditionMet("leader", frozen(), frozen())).toBe(false);
    expect(isStopConditionMet("leader", frozen(), frozen(leads(2, 3)))).toBe(true);
    expect(isStopConditionMet("leader", frozen(), frozen(leads(1, 4)))).toBe(true);
  });

  test("the leader stop condition is met by a second leader in the same term", () => {
    expect(isStopConditionMet("leader", frozen(), frozen(leads(2, 2)))).toBe(true);
  });

  test("the commit stop condition is met by a new commit, and the log stop condition by an appended or replaced entry", () => {
    const appended = [2, fixtures.appended(fixtures.entry(1, 1))] as const;
    const start = frozen(appended);
    expect(isStopConditionMet("log", frozen(), start)).toBe(true);
    expect(isStopConditionMet("log", start, start)).toBe(false);
    const replaced = [2, fixtures.appended(fixtures.entry(1, 2))] as const;
    expect(isStopConditionMet("log", start, frozen(appended, replaced))).toBe(true);
    expect(isStopConditionMet("commit", frozen(), start)).toBe(false);
    const committed = frozen([2, fixtures.committed(1)]);
    expect(isStopConditionMet("commit", frozen(), committed)).toBe(true);
  });

  test("the violation stop condition is met when an invariant is violated", () => {
    const violation = { kind: "invariant-violated", invariant: "i", explanation: "e" } as const;
    expect(isStopConditionMet("violation", frozen(), frozen([0, violation]))).toBe(true);
    expect(isStopConditionMet("violation", frozen(), frozen())).toBe(false);
  });
});
