/** Tests playback, replay and branching of an interactive session. */
import { readActions } from "@raftarium/faults/read-actions";
import { leaderOf } from "@raftarium/observer";
import { expect, test } from "vitest";
import { Person } from "../testing/person.ts";
import { PUT } from "../testing/watched.ts";
import type { KeptSession, SimulatedRun } from "./messages.ts";

const RUN: SimulatedRun = { seed: 5, nodeCount: 5, actions: [] };
const SLOW = { speed: 1 / 20, frozen: false };
const FROZEN = { speed: 1 / 20, frozen: true };

test("a session fast-forwards to the first leader and then plays at the requested speed", () => {
  const person = new Person().begins(RUN, "leader");
  expect(leaderOf(person.view)).toBeDefined();
  const { shownUs } = person.ready;
  person.waits(2);
  // At 1/20 speed, a message with a latency of 12 to 16 ms is displayed for about 280 ms.
  const flights = [...person.view.messages.values()].filter(({ sentAtUs }) => sentAtUs > shownUs);
  expect(flights.length).toBeGreaterThan(0);
  for (const { sentAtUs, dueAtUs } of flights) {
    expect(dueAtUs! - sentAtUs).toBeGreaterThanOrEqual(240_000);
    expect(dueAtUs! - sentAtUs).toBeLessThanOrEqual(320_000);
  }
  expect(Math.abs(person.view.timeUs - shownUs - 2_000_000)).toBeLessThan(400_000);
  // The burst of observations during fast-forwarding must not trigger sampling.
  expect(person.view.omittedCount).toBe(0);
});

test("replaying a session's recorded actions reproduces its trace hash", () => {
  const person = new Person().begins(RUN, "leader").waits(1);
  person.says({ kind: "ask", id: 1, request: PUT }).waits(3);
  person.says({ kind: "act", id: 2, action: { kind: "crash", nodeId: 2 } }).waits(3);
  expect(person.answer(1)).toMatchObject({ answer: { outcome: "ok" } });
  const { run: done, atUs, traceHash } = person.moment();
  expect(done.actions.map(({ action }) => action.kind)).toEqual(["request", "crash"]);
  // Parse the actions as a shared link does, which changes the order of their fields.
  const run = { ...done, actions: readActions(JSON.parse(JSON.stringify(done.actions))) };
  const again = new Person().begins(run, atUs);
  expect(again.ready.traceHash).toBe(traceHash);
  expect(again.view.requests.get("put")?.outcome).toBe("ok");
  expect(new Person().begins(RUN, atUs).ready.traceHash).not.toBe(traceHash);
});

test("an action in the past forks a new branch, and both branches can be continued", () => {
  const person = new Person().begins(RUN, "leader").waits(2);
  const backUs = person.view.timeUs;
  person
    .waits(2)
    .says({ kind: "act", id: 1, action: { kind: "crash", nodeId: 1 } })
    .waits(2);
  const first = person.moment();
  person.says({ kind: "part", shownUs: backUs, speed: SLOW });
  person.says({ kind: "act", id: 2, action: { kind: "pause", nodeId: 2 } }).waits(1);
  expect(person.view.nodes.map(({ health }) => health).slice(0, 2)).toEqual(["running", "paused"]);
  const futures = person.heard.findLast((message) => message.kind === "futures");
  expect(futures).toMatchObject({
    hereId: 2,
    futures: [
      { id: 1, parentId: null, begunBy: { kind: "crash" } },
      { id: 2, parentId: 1, begunBy: { kind: "pause" } },
    ],
  });
  const partedUs = futures?.kind === "futures" ? futures.futures[1]!.partedUs : 0;
  expect(Math.abs(partedUs - backUs)).toBeLessThan(1000);
  person.says({ kind: "go", futureId: 1 }).waits(0.1);
  expect(person.view.nodes.map(({ health }) => health).slice(0, 2)).toEqual(["crashed", "running"]);
  expect(person.ready.traceHash).toBe(first.traceHash);
});

test("a frozen session delivers no messages until it is stepped, one event at a time", () => {
  const person = new Person().begins(RUN, "leader", FROZEN);
  const flying = (): number =>
    [...person.view.messages.values()].filter(({ end }) => end === null).length;
  const before = flying();
  expect(before).toBeGreaterThan(0);
  expect([...person.view.messages.values()].every(({ end, held }) => end !== null || held)).toBe(
    true,
  );
  const received = person.view.receivedCount;
  expect(person.waits(5).view.receivedCount).toBe(received);
  person.says({ kind: "act", id: 1, action: { kind: "step", step: { what: "next" } } });
  expect(person.view.receivedCount).toBe(received + 1);
  // Advancing time is not recorded as an action.
  expect(person.moment().run.actions).toEqual([]);
  person.says({ kind: "speed", speed: SLOW });
  expect(person.waits(1).view.receivedCount).toBeGreaterThan(received + 1);
});

test("in a frozen session, a write is durable on the leader immediately", () => {
  const person = new Person().begins(RUN, "leader", FROZEN);
  for (let id = 1; id <= 40; id += 1) {
    person.says({ kind: "ask", id, request: { ...PUT, requestId: `put-${id}` } });
    const { lastIndex, durableIndex, lastSyncUs } = leaderOf(person.view)!;
    expect(lastIndex).toBe(id + 2);
    expect(durableIndex).toBe(lastIndex);
    expect(lastSyncUs).toBeGreaterThan(100);
    person.says({ kind: "act", id: 100 + id, action: { kind: "step", step: { what: "next" } } });
  }
  const { run, atUs, traceHash } = person.moment();
  expect(new Person().begins(run, atUs).ready.traceHash).toBe(traceHash);
});

test("in a frozen session, an earlier display time excludes actions performed after it", () => {
  const person = new Person().begins(RUN, "leader", FROZEN).waits(1);
  const leader = leaderOf(person.view)!;
  const beforeUs = person.view.timeUs;
  person.waits(1).says({ kind: "act", id: 1, action: { kind: "crash", nodeId: leader.nodeId } });
  expect(leaderOf(person.waits(1).view)).toBeUndefined();
  expect(person.moment(beforeUs + 1).run.actions).toEqual([]);
  expect(person.moment().run.actions).toHaveLength(1);
  person.says({ kind: "part", shownUs: beforeUs + 1, speed: FROZEN });
  person.says({ kind: "act", id: 2, action: { kind: "step", step: { what: "next" } } });
  expect(leaderOf(person.view)?.nodeId).toBe(leader.nodeId);
});

const BUSY = { timeout: 30_000 };

test("a session under load samples messages without reporting observations as lost", BUSY, () => {
  const fast = { speed: 1, frozen: false };
  const person = new Person().begins(RUN, "leader", fast).waits(1);
  const count = (): number =>
    person.heard.flatMap((message) => (message.kind === "observations" ? message.observations : []))
      .length;
  const load = { kind: "load", requestsPerSecond: 2000 } as const;
  person.says({ kind: "act", id: 1, action: load }).waits(1);
  const before = count();
  person.waits(1.1);
  expect(count() - before).toBeLessThan(2750);
  const { view } = person;
  expect(view.omittedCount).toBeGreaterThan(300);
  expect(view.lostCount).toBe(0);
  expect(view.load?.answeredPerSecond).toBeGreaterThan(1800);
  expect(leaderOf(view)?.commitIndex).toBeGreaterThan(3500);
});

test("run-until advances a session until its condition holds", () => {
  const person = new Person().begins(RUN, "leader", FROZEN);
  const leader = leaderOf(person.view);
  person.says({ kind: "act", id: 1, action: { kind: "crash", nodeId: leader!.nodeId } });
  person.says({ kind: "run-until", id: 2, condition: "leader" }).waits(0.1);
  expect(person.answer(2)).toMatchObject({ answer: { ok: true } });
  expect(leaderOf(person.view)?.term).toBeGreaterThan(leader!.term);
});

test("follow() steps through events and passes the cluster view to the guide after each", () => {
  const person = new Person().begins(RUN, "leader", FROZEN);
  const index = leaderOf(person.view)!.commitIndex + 1;
  const steps = person.session.follow(function* (first) {
    let view = yield { kind: "request", request: PUT };
    expect(view.requests.size).toBe(first.requests.size + 1);
    for (let count = 0; ; count += 1) {
      if (leaderOf(view)!.commitIndex === index) return count;
      view = yield { kind: "step", step: { what: "next" } };
    }
  });
  expect(steps).toBeGreaterThan(3);
  // The observer has received the same state.
  expect(leaderOf(person.view)!.commitIndex).toBe(index);
});

/** Returns the ID, parent, fork time and first action of each branch. */
function parted({ heard }: Person) {
  const count = heard.findLast((message) => message.kind === "futures");
  if (count?.kind !== "futures") return [];
  return count.futures.map(({ id, parentId, partedUs, begunBy }) => [
    id,
    parentId,
    partedUs,
    begunBy,
  ]);
}

test("restoring a saved session recovers its branches, speed and current time", () => {
  const person = new Person().begins(RUN, "leader").waits(2);
  const backUs = person.view.timeUs;
  person.says({ kind: "act", id: 1, action: { kind: "crash", nodeId: 1 } }).waits(2);
  person.says({ kind: "part", shownUs: backUs, speed: SLOW });
  person.says({ kind: "act", id: 2, action: { kind: "pause", nodeId: 2 } }).waits(2);
  person.says({ kind: "speed", speed: FROZEN }).says({ kind: "keep", id: 3 });
  const { traceHash } = person.moment();
  const { answer } = person.answer(3) as { answer: KeptSession };
  const kept = JSON.parse(JSON.stringify(answer)) as KeptSession;
  const again = new Person().says({ kind: "restore", kept });
  again.waits(0.1);
  expect(again.ready.traceHash).toBe(traceHash);
  expect(parted(again)).toEqual(parted(person));
  expect(parted(again)).toHaveLength(2);
  // Display time passed while the session was frozen, but the cluster's state is unchanged.
  expect(again.view.frozen).toBe(true);
  const nodesOf = ({ view }: Person) =>
    view.nodes.map(({ health, role, term, entries }) => ({ health, role, term, entries }));
  expect(nodesOf(again)).toEqual(nodesOf(person));
});
