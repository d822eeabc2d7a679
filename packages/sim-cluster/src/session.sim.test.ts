/** Tests playback, replay and branching of an interactive session. */
import { readActions } from "@raftarium/faults/read-actions";
import { clusterDurationMs, leaderOf, pendingEventsOf } from "@raftarium/observer";
import { expect, test } from "vitest";
import { SessionDriver } from "./testing/session-driver.ts";
import { PUT_REQUEST } from "./testing/observed-cluster.ts";
import { LAZY_CODE, Session } from "./index.ts";
import type { SavedSession, SimulatedRun } from "./messages.ts";

const RUN: SimulatedRun = { seed: 5, nodeCount: 5, actions: [] };
const SLOW = { speed: 1 / 20, frozen: false };
const FROZEN = { speed: 1 / 20, frozen: true };

test("a session fast-forwards to the first leader and then plays at the requested speed", () => {
  const driver = new SessionDriver().begin(RUN, "leader");
  expect(leaderOf(driver.view)).toBeDefined();
  const { shownUs } = driver.ready;
  driver.wait(2);
  // At 1/20 speed, a message with a latency of 12 to 16 ms is displayed for about 280 ms.
  const flights = [...driver.view.messages.values()].filter(({ sentAtUs }) => sentAtUs > shownUs);
  expect(flights.length).toBeGreaterThan(0);
  for (const { sentAtUs, dueAtUs } of flights) {
    expect(dueAtUs! - sentAtUs).toBeGreaterThanOrEqual(240_000);
    expect(dueAtUs! - sentAtUs).toBeLessThanOrEqual(320_000);
  }
  expect(Math.abs(driver.view.timeUs - shownUs - 2_000_000)).toBeLessThan(400_000);
  // The burst of observations during fast-forwarding must not trigger sampling.
  expect(driver.view.omittedCount).toBe(0);
});

test("a request's duration is its cluster time, even if the simulation stalls during it", () => {
  const driver = new SessionDriver().begin(RUN, "leader").wait(1);
  driver.send({ kind: "ask", id: 1, request: PUT_REQUEST }).wait(0.1);
  driver.nowMs += 1000;
  driver.wait(3);
  const { answer } = driver.response(1) as { readonly answer: { readonly tookUs: number } };
  const request = driver.view.requests.get(PUT_REQUEST.requestId)!;
  expect(clusterDurationMs(request)).toBeCloseTo(answer.tookUs / 1000);
});

test("replaying a session's recorded actions reproduces its trace hash", () => {
  const driver = new SessionDriver().begin(RUN, "leader").wait(1);
  driver.send({ kind: "ask", id: 1, request: PUT_REQUEST }).wait(3);
  driver.send({ kind: "act", id: 2, action: { kind: "crash", nodeId: 2 } }).wait(3);
  expect(driver.response(1)).toMatchObject({ answer: { outcome: "ok" } });
  const { run: done, atUs, traceHash } = driver.moment();
  expect(done.actions.map(({ action }) => action.kind)).toEqual(["request", "crash"]);
  // Parse the actions in the same way as for a shared URL, which changes the order of their fields.
  const run = { ...done, actions: readActions(JSON.parse(JSON.stringify(done.actions))) };
  const again = new SessionDriver().begin(run, atUs);
  expect(again.ready.traceHash).toBe(traceHash);
  expect(again.view.requests.get("put")?.outcome).toBe("ok");
  expect(new SessionDriver().begin(RUN, atUs).ready.traceHash).not.toBe(traceHash);
});

test("a shared run's past has the sender's pace and events, also after a restore", () => {
  const sender = new SessionDriver().begin(RUN, "leader").wait(1);
  const action = { kind: "crash", nodeId: leaderOf(sender.view)!.nodeId } as const;
  const { run, atUs, traceHash } = sender.send({ kind: "act", id: 1, action }).wait(20).moment();
  const paceOf = ({ received }: SessionDriver) => {
    const all = received.flatMap((each) => (each.kind === "observations" ? each.observations : []));
    const crashAt = all.findIndex(({ body }) => "health" in body && body.health === "crashed");
    const [before, after] = [all.slice(0, crashAt), all.slice(crashAt)];
    const victory = after.find(
      ({ body }) => body.kind === "role-changed" && body.role === "leader",
    );
    return {
      failoverUs: victory!.timeUs - after[0]!.timeUs,
      speed: before.findLast(({ body }) => body.kind === "speed-changed")?.body,
      tickUs: before
        .flatMap(({ body }) => ("timer" in body ? (body.timer?.tickUs ?? []) : []))
        .at(-1),
    };
  };
  const receiver = new SessionDriver()
    .send({ kind: "begin", run, until: atUs, speed: FROZEN, pastSpeed: SLOW.speed })
    .send({ kind: "keep", id: 1 });
  const { answer: kept } = receiver.response(1) as { answer: SavedSession };
  for (const driver of [receiver, new SessionDriver().send({ kind: "restore", kept }).wait(0.1)]) {
    expect(paceOf(driver)).toEqual(paceOf(sender));
    expect(driver.ready.traceHash).toBe(traceHash);
  }
});

test.each([
  { name: "a minute ago", requestsPerSecond: 0, seconds: 65 },
  { name: "under load", requestsPerSecond: 100, seconds: 2 },
])(
  "a link, a reload and a rewind show the events of a put $name as the sender saw them",
  (each) => {
    const { requestsPerSecond, seconds } = each;
    const realTime = { speed: 1, frozen: false };
    const sender = new SessionDriver().begin(RUN, "leader", realTime).wait(0.1);
    sender.send({ kind: "act", id: 1, action: { kind: "load", requestsPerSecond } }).wait(0.5);
    sender.send({ kind: "ask", id: 2, request: PUT_REQUEST }).wait(seconds);
    const eventsOf = ({ received }: SessionDriver): readonly string[] =>
      received
        .slice(received.findLastIndex(({ kind }) => kind === "begun"))
        .flatMap((message) => (message.kind === "observations" ? message.observations : []))
        .filter(({ virtualUs = 0 }) => virtualUs > 1_000_000 && virtualUs < 2_500_000)
        .map(({ virtualUs, nodeId, body }) => `${virtualUs} ${nodeId} ${body.kind}`);
    const seen = eventsOf(sender);
    expect(seen.some((event) => event.endsWith("messages-omitted"))).toBe(requestsPerSecond > 0);
    const { run, atUs } = sender.moment();
    expect(eventsOf(new SessionDriver().begin(run, atUs))).toEqual(seen);
    const { answer: kept } = sender.send({ kind: "keep", id: 3 }).response(3) as {
      answer: SavedSession;
    };
    expect(eventsOf(new SessionDriver().send({ kind: "restore", kept }).wait(0.02))).toEqual(seen);
    sender.send({ kind: "part", shownUs: sender.view.timeUs, speed: FROZEN }).wait(0.02);
    expect(eventsOf(sender)).toEqual(seen);
  },
);

test("a fast-forward reports its progress after each slice of real time", () => {
  const percents: number[] = [];
  let nowMs = 0;
  const session = new Session(
    (message) => message.kind === "progress" && percents.push(message.percent),
    () => (nowMs += 1),
    LAZY_CODE,
  );
  session.receive({ kind: "begin", run: RUN, until: 2_000_000, speed: FROZEN });
  while (session.advance());
  expect(percents).toEqual([27, 55, 82]);
});

test("an action in the past forks a new branch, and both branches can be continued", () => {
  const driver = new SessionDriver().begin(RUN, "leader").wait(2);
  const backUs = driver.view.timeUs;
  driver
    .wait(2)
    .send({ kind: "act", id: 1, action: { kind: "crash", nodeId: 1 } })
    .wait(2);
  const first = driver.moment();
  driver.send({ kind: "part", shownUs: backUs, speed: SLOW });
  driver.send({ kind: "act", id: 2, action: { kind: "pause", nodeId: 2 } }).wait(1);
  expect(driver.view.nodes.map(({ health }) => health).slice(0, 2)).toEqual(["running", "paused"]);
  const futures = driver.received.findLast((message) => message.kind === "futures");
  expect(futures).toMatchObject({
    hereId: 2,
    futures: [
      { id: 1, parentId: null, begunBy: { kind: "crash" } },
      { id: 2, parentId: 1, begunBy: { kind: "pause" } },
    ],
  });
  const partedUs = futures?.kind === "futures" ? futures.futures[1]!.partedUs : 0;
  expect(Math.abs(partedUs - backUs)).toBeLessThan(1000);
  driver.send({ kind: "go", futureId: 1 }).wait(0.1);
  expect(driver.view.nodes.map(({ health }) => health).slice(0, 2)).toEqual(["crashed", "running"]);
  expect(driver.ready.traceHash).toBe(first.traceHash);
});

test("a frozen session delivers no messages until it is stepped, one event at a time", () => {
  const driver = new SessionDriver().begin(RUN, "leader", FROZEN);
  const inFlightCount = (): number =>
    [...driver.view.messages.values()].filter(({ end }) => end === null).length;
  const before = inFlightCount();
  expect(before).toBeGreaterThan(0);
  expect([...driver.view.messages.values()].every(({ end, held }) => end !== null || held)).toBe(
    true,
  );
  const received = driver.view.receivedCount;
  expect(driver.wait(5).view.receivedCount).toBe(received);
  driver.send({ kind: "act", id: 1, action: { kind: "step", step: { what: "next" } } });
  expect(driver.view.receivedCount).toBe(received + 1);
  // Advancing time is not recorded as an action.
  expect(driver.moment().run.actions).toEqual([]);
  driver.send({ kind: "speed", speed: SLOW });
  expect(driver.wait(1).view.receivedCount).toBeGreaterThan(received + 1);
});

test.each(["crash", "pause"] as const)(
  "after a %s, Step delivers the first listed message",
  (kind) => {
    const driver = new SessionDriver().begin(RUN, "leader", FROZEN);
    driver.send({ kind: "act", id: 1, action: { kind, nodeId: leaderOf(driver.view)!.nodeId } });
    const listKeys = () =>
      pendingEventsOf(driver.view).map((due) => due.kind === "message" && due.flight.key);
    for (let id = 2; id < 60; id += 1) {
      const [first] = listKeys();
      driver.send({ kind: "act", id, action: { kind: "step", step: { what: "next" } } });
      if (first !== false) expect(listKeys()).not.toContain(first);
    }
    expect(leaderOf(driver.view)?.term).toBe(2);
  },
);

test("while a session's time is frozen, a write becomes durable on the leader immediately", () => {
  const driver = new SessionDriver().begin(RUN, "leader", FROZEN);
  for (let id = 1; id <= 40; id += 1) {
    driver.send({ kind: "ask", id, request: { ...PUT_REQUEST, requestId: `put-${id}` } });
    const { lastIndex, durableIndex, lastSyncUs } = leaderOf(driver.view)!;
    expect(lastIndex).toBe(id + 2);
    expect(durableIndex).toBe(lastIndex);
    expect(lastSyncUs).toBeGreaterThan(100);
    driver.send({ kind: "act", id: 100 + id, action: { kind: "step", step: { what: "next" } } });
  }
  const { run, atUs, traceHash } = driver.moment();
  expect(new SessionDriver().begin(run, atUs).ready.traceHash).toBe(traceHash);
});

test("while time is frozen, going back to an earlier display time excludes the actions performed since", () => {
  const driver = new SessionDriver().begin(RUN, "leader", FROZEN).wait(1);
  const leader = leaderOf(driver.view)!;
  const beforeUs = driver.view.timeUs;
  driver.wait(1).send({ kind: "act", id: 1, action: { kind: "crash", nodeId: leader.nodeId } });
  expect(leaderOf(driver.wait(1).view)).toBeUndefined();
  expect(driver.moment(beforeUs + 1).run.actions).toEqual([]);
  expect(driver.moment().run.actions).toHaveLength(1);
  driver.send({ kind: "part", shownUs: beforeUs + 1, speed: FROZEN });
  driver.send({ kind: "act", id: 2, action: { kind: "step", step: { what: "next" } } });
  expect(leaderOf(driver.view)?.nodeId).toBe(leader.nodeId);
});

test("a session under load samples messages without reporting observations as lost", () => {
  const fast = { speed: 1, frozen: false };
  const driver = new SessionDriver().begin(RUN, "leader", fast).wait(1);
  const count = (): number =>
    driver.received.flatMap((message) =>
      message.kind === "observations" ? message.observations : [],
    ).length;
  const load = { kind: "load", requestsPerSecond: 2000 } as const;
  driver.send({ kind: "act", id: 1, action: load }).wait(1);
  const before = count();
  driver.wait(1.1);
  expect(count() - before).toBeLessThan(2750);
  const { view } = driver;
  expect(view.omittedCount).toBeGreaterThan(300);
  expect(view.lostCount).toBe(0);
  expect(view.load?.answeredPerSecond).toBeGreaterThan(1800);
  expect(leaderOf(view)?.commitIndex).toBeGreaterThan(3500);
});

test("run-until advances a session until its condition holds", () => {
  const driver = new SessionDriver().begin(RUN, "leader", FROZEN);
  const leader = leaderOf(driver.view);
  driver.send({ kind: "act", id: 1, action: { kind: "crash", nodeId: leader!.nodeId } });
  driver.send({ kind: "run-until", id: 2, condition: "leader" }).wait(0.1);
  expect(driver.response(2)).toMatchObject({ answer: { ok: true } });
  expect(leaderOf(driver.view)?.term).toBeGreaterThan(leader!.term);
});

test("follow() steps through events and passes the cluster view to its generator after each step", () => {
  const driver = new SessionDriver().begin(RUN, "leader", FROZEN);
  const index = leaderOf(driver.view)!.commitIndex + 1;
  const steps = driver.session.follow(function* (first) {
    let view = yield { kind: "request", request: PUT_REQUEST };
    expect(view.requests.size).toBe(first.requests.size + 1);
    for (let count = 0; ; count += 1) {
      if (leaderOf(view)!.commitIndex === index) return count;
      view = yield { kind: "step", step: { what: "next" } };
    }
  });
  expect(steps).toBeGreaterThan(3);
  // The cluster view built from observations shows the same commit index.
  expect(leaderOf(driver.view)!.commitIndex).toBe(index);
});

/** Returns the ID, parent, fork time and first action of each branch. */
function branchesOf({ received }: SessionDriver) {
  const latest = received.findLast((message) => message.kind === "futures");
  if (latest?.kind !== "futures") return [];
  return latest.futures.map(({ id, parentId, partedUs, begunBy }) => [
    id,
    parentId,
    partedUs,
    begunBy,
  ]);
}

test("restoring a saved session recovers its branches, speed and current time", () => {
  const driver = new SessionDriver().begin(RUN, "leader").wait(2);
  const backUs = driver.view.timeUs;
  driver.send({ kind: "act", id: 1, action: { kind: "crash", nodeId: 1 } }).wait(2);
  driver.send({ kind: "part", shownUs: backUs, speed: SLOW });
  driver.send({ kind: "act", id: 2, action: { kind: "pause", nodeId: 2 } }).wait(2);
  driver.send({ kind: "speed", speed: FROZEN }).send({ kind: "keep", id: 3 });
  const { traceHash } = driver.moment();
  const { answer } = driver.response(3) as { answer: SavedSession };
  const kept = JSON.parse(JSON.stringify(answer)) as SavedSession;
  const again = new SessionDriver().send({ kind: "restore", kept });
  again.wait(0.1);
  expect(again.ready.traceHash).toBe(traceHash);
  expect(branchesOf(again)).toEqual(branchesOf(driver));
  expect(branchesOf(again)).toHaveLength(2);
  // Display time passed while the session was frozen, but the cluster's state is unchanged.
  expect(again.view.frozen).toBe(true);
  const nodesOf = ({ view }: SessionDriver) =>
    view.nodes.map(({ health, role, term, entries }) => ({ health, role, term, entries }));
  expect(nodesOf(again)).toEqual(nodesOf(driver));
});

test.each<[string, (driver: SessionDriver) => unknown]>([
  ["the host", (driver) => driver.send({ kind: "speed", speed: { frozen: true } })],
  ["the inspector", ({ session }) => (session.inspectView = () => "freeze")],
])("a play request gets its response if %s freezes time before its end", (_, freeze) => {
  const driver = new SessionDriver().begin(RUN, 1_000_000, SLOW);
  driver.send({ kind: "play", id: 1, actions: [], untilUs: 3_000_000, speed: 1 }).wait(0.1);
  expect(driver.response(1)).toBeUndefined();
  freeze(driver);
  driver.wait(0.5);
  expect(driver.response(1)).toMatchObject({ answer: { ok: true } });
  expect(driver.view).toMatchObject(FROZEN);
  expect(driver.moment().atUs).toBeLessThan(1_600_000);
});
