/** Tests for the trace of a third-party run. */
import type { Finding } from "@raftarium/see";
import { expect, test } from "vitest";
import { RunTrace } from "./trace.ts";

function finding(atUs: number): Finding {
  const texts = { sentence: [], cause: "", promise: "", section: null, lessonId: null };
  return {
    kind: "trouble",
    name: "split votes",
    atUs,
    line: 1,
    nodeIds: [1],
    source: null,
    steps: [],
    ...texts,
  };
}

test("trace lines are ordered by time and have unique ids when findings arrive out of order", () => {
  const trace = new RunTrace();
  trace.addFinding(finding(20));
  trace.addFinding(finding(10));
  expect(trace.lines.map(({ atUs }) => atUs)).toEqual([10, 20]);
  expect(new Set(trace.lines.map(({ id }) => id)).size).toBe(2);
});
