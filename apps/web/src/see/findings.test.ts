/** Tests how the findings of a run are grouped, and the time span that shows one. */
import type { Finding } from "@raftarium/see";
import { expect, test } from "vitest";
import { findingTimeSpanUs, groupFindings } from "./findings.ts";

const RUN = { firstUs: 0, nodes: [1, 2, 3].map((nodeId) => ({ nodeId, name: String(nodeId) })) };

function finding(name: Finding["name"], atUs: number, more: Partial<Finding> = {}): Finding {
  const explanation = { sentence: [], promise: "", section: null, cause: "", lessonId: null };
  return {
    kind: "promise",
    name,
    atUs,
    line: 1,
    nodeIds: [],
    steps: [],
    source: null,
    ...explanation,
    ...more,
  };
}

test("findings with the same name and source lines are grouped in order of appearance", () => {
  const groups = groupFindings([
    finding("election safety", 1),
    finding("log matching", 2),
    finding("election safety", 3),
    finding("election safety", 4, { source: { action: "vote", lines: "raft.go:7" } }),
  ]);
  const times = groups.map(({ first, similar }) => [first, ...similar].map(({ atUs }) => atUs));
  expect(times).toEqual([[1, 3], [2], [4]]);
});

test("a finding's time span covers its first step, even if that is much older than its last step", () => {
  const steps = [1_000_000, 4_999_000].map((atUs) => ({ atUs, nodeId: 1, words: [] }));
  expect(
    findingTimeSpanUs(
      finding("election safety", 5_000_000, { steps }),
      RUN,
      [4_000_000, 4_000_001],
    ),
  ).toBeGreaterThan(4_000_000);
});

test("the time span of a finding without messages covers the last round of requests, or else the run", () => {
  const applied = finding("state-machine safety", 500_000);
  expect(findingTimeSpanUs(applied, RUN, [1000, 400_000, 410_000, 600_000])).toBeCloseTo(140_000);
  expect(findingTimeSpanUs(applied, RUN, [])).toBeCloseTo(700_000);
});
