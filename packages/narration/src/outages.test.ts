/** Tests which outages belong to a series, and how their durations are summed. */
import type { AvailabilityHistory, Outage } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { describeOutageSeries } from "./outages.ts";

const instantAt = (clusterMs: number) => ({ atUs: clusterMs * 1000, clusterMs });

/** Returns an outage of 100 ms after a crash. */
function crashAt(startMs: number): Outage {
  const [start, end] = [instantAt(startMs), { ...instantAt(startMs + 100), term: 2 }];
  return { cause: { kind: "crashed", nodeId: 1 }, start, end } as Outage;
}

/** Describes the outages as of the 63rd second. */
function describeSeries(...outages: readonly Outage[]): string | null {
  const history: Pick<AvailabilityHistory, "outagesAt" | "instantAt" | "fallenLeaders"> = {
    fallenLeaders: [],
    outagesAt: () => outages,
    instantAt: () => instantAt(63_000),
  };
  return describeOutageSeries(clusterOf(3), history as AvailabilityHistory);
}

const SERIES = [60_000, 61_000, 62_000].map(crashAt);

test("a series includes neither the outages before a long gap nor an open one", () => {
  const { end: _, ...open } = crashAt(62_500);
  expect(describeSeries(crashAt(0), crashAt(1000), ...SERIES, open)).toBe(
    "Writes have stopped repeatedly: 3 outages, 300 ms in total.",
  );
});

test("the sum is a lower bound if a duration is unknown, and is omitted if all are", () => {
  const stepped = SERIES.map((outage): Outage => ({ ...outage, uncertainty: "stepped" }));
  expect(describeSeries(...SERIES.with(0, stepped[0]!))).toMatch(
    /: 3 outages, at least 200 ms in total\.$/,
  );
  expect(describeSeries(...stepped)).toMatch(/: 3 outages\.$/);
});
