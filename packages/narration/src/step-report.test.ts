/** Tests the announcement of the events that Step runs next. */
import { createHeldReport } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { describeNextEvent } from "./step-report.ts";

test("simultaneous events are announced together only in a simulation, which runs them in one step", () => {
  const view = clusterOf(3, [
    [0, { kind: "speed-changed", speed: 1, frozen: true }],
    [1, createHeldReport(4000)],
    [2, createHeldReport(4000)],
    [3, createHeldReport(5000)],
  ]);
  const next = "Next: Node 1's election timeout";
  expect(describeNextEvent(view, true)).toBe(`${next}, together with 1 more event.`);
  expect(describeNextEvent(view, false)).toBe(`${next}.`);
});
