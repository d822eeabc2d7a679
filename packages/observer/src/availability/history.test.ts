/** Tests outages with the observations of real processes, which carry no cluster time. */
import { expect, test } from "vitest";
import { EMPTY_VIEW, createFold } from "../fold.ts";
import {
  committed,
  health,
  killed,
  role,
  runningClusterObservations,
  stampObservations,
  type ObservationSpec,
} from "../testing/index.ts";
import { downsampleAvailability, type AvailabilityEvent } from "./events.ts";
import { AvailabilityHistory, measureOutage } from "./history.ts";
import { AvailabilityRecorder } from "./recorder.ts";

const configuration = { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} };
const FOLLOWER = { configuration, commitIndex: 1 };
const setSpeed = (speed: number, frozen = false): ObservationSpec => [
  0,
  { kind: "speed-changed", speed, frozen },
];
const holdTimer = (leftUs: number): ObservationSpec => [2, { kind: "timer-held", leftUs }];

/** Returns the events of a failover at a tenth of real time, with one observation in each second. */
function recordFailover(...afterCrash: ObservationSpec[]): readonly AvailabilityEvent[] {
  const specs: ObservationSpec[] = [
    ...runningClusterObservations([{ ...FOLLOWER, role: "leader" }, FOLLOWER, FOLLOWER]),
    setSpeed(0.1),
    [1, killed],
    ...afterCrash,
    [2, role("candidate", 2)],
    [2, role("leader", 2)],
    [2, committed(2)],
  ];
  const events: AvailabilityEvent[] = [];
  const fold = createFold();
  const recorder = new AvailabilityRecorder(EMPTY_VIEW, (event) => events.push(event));
  for (const observation of stampObservations(specs, 1_000_000)) {
    fold.apply(observation);
    recorder.take(observation, () => fold.glance());
  }
  return events;
}

function assemble(events: readonly AvailabilityEvent[]): AvailabilityHistory {
  const history = new AvailabilityHistory();
  for (const event of events) history.take(event);
  return history;
}

test("an outage is measured in cluster time, across a freeze and a change of speed", () => {
  const history = assemble(
    recordFailover(setSpeed(0.1, true), holdTimer(9), holdTimer(9), setSpeed(0.2)),
  );
  expect(history.outages.map(measureOutage)).toEqual([100 + 3 * 200]);
  const { atUs, clusterMs } = history.outages[0]!.end!;
  expect(history.toObservedUs(clusterMs)).toBe(atUs);
});

test.each<[string, ObservationSpec[]]>([
  ["stepped", [setSpeed(0.1, true), holdTimer(9), holdTimer(4), setSpeed(0.1)]],
  ["unobserved", [[2, { kind: "gap", droppedCount: 7 }]]],
  ["attached", [[2, { kind: "attached", clockErrorUs: 500 }]]],
])("an outage has no duration if its nodes were %s", (uncertainty, specs) => {
  const { outages } = assemble(recordFailover(...specs));
  expect(outages).toMatchObject([{ uncertainty, end: { term: 2 } }]);
  expect(outages.map(measureOutage)).toEqual([null]);
});

test("a past moment shows only what had happened by then", () => {
  const history = assemble(recordFailover());
  const durations = [1e6, 3e6, 5e6].map((atUs) => history.outagesAt(atUs).map(measureOutage));
  expect(durations).toEqual([[], [null], [300]]);
});

test("a crash is not comparable with simulated ones if the node restarted during the outage", () => {
  expect(assemble(recordFailover()).outages[0]).toHaveProperty("conditions");
  const disturbed = recordFailover([1, health("starting")], [1, health("running")]);
  expect(assemble(disturbed).outages[0]).not.toHaveProperty("conditions");
});

test("downsampling drops old outages, but gives none a wrong duration", () => {
  const once = recordFailover();
  const failover = once.slice(once.findIndex(({ kind }) => kind === "stopped"));
  const repeated = Array.from({ length: 400 }, (_, round) =>
    failover.map((event) => ({ ...event, atUs: event.atUs + (round + 1) * 1e7 })),
  );
  const { outages } = assemble(downsampleAvailability([...once, ...repeated.flat()]));
  expect(outages.length).toBeLessThan(400);
  expect(new Set(outages.map(measureOutage))).toEqual(new Set([null, 300]));
});

test("a history has a virtual clock from the first event with a virtual time", () => {
  const history = new AvailabilityHistory();
  const areVirtual = [{}, { virtualUs: 5 }, {}].map((time) => {
    history.take({ kind: "clock", atUs: 0, rate: 1, ...time });
    return history.hasVirtualClock;
  });
  expect(areVirtual).toEqual([false, true, true]);
});

test.each([
  ["omits a put that was in flight", 2000, [10]],
  ["keeps the puts that were sent later", 10, [10, 10]],
])("a manual step %s", (_, firstMs, durationsMs) => {
  const put = { kind: "put", outcome: "ok", endpointId: 1, term: 1 } as const;
  const { puts } = assemble([
    { kind: "clock", atUs: 0, rate: 1 },
    { kind: "clock", atUs: 5e6, rate: 0 },
    { kind: "uncertain", atUs: 6e6, reason: "stepped" },
    { kind: "clock", atUs: 7e6, rate: 1 },
    { ...put, atUs: 7.05e6, durationMs: firstMs },
    { ...put, atUs: 7.15e6, durationMs: 10 },
  ]);
  expect(puts.map(({ durationMs }) => durationMs)).toEqual(durationsMs);
});
