/** Tests for partition shapes, link settings and fault resets. */
import { DEFAULT_TIMING, type ClusterAction } from "@raftarium/faults";
import type { ClusterView, LinkView } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { clusterOf, cut, link, links, type ObservationSpec } from "@raftarium/observer/testing";
import { resetActions, resetAllActions } from "../../commands/reset-faults.ts";
import { uniformSetting, partitionInto, setOnAllLinks } from "./shapes.ts";

const five = (...more: readonly ObservationSpec[]): ClusterView =>
  clusterOf([{}, {}, { role: "leader", leaderId: 3, term: 1 }, {}, {}], more);

function linksOf(action: ClusterAction): readonly LinkView[] {
  return action.kind === "links" ? action.links : [];
}

const withLinks = (all: readonly LinkView[]): ClusterView => five([0, links(...all)]);

/** Lists the senders that can reach each node, such as "1: 2 5". */
function connectivity(view: ClusterView): readonly string[] {
  return [1, 2, 3, 4, 5].map((target) => {
    const sources = [1, 2, 3, 4, 5].filter(
      (source) => source !== target && view.links.get(`${source}>${target}`)?.cut !== true,
    );
    return `${target}: ${sources.join(" ")}`;
  });
}

describe("partition shapes", () => {
  test.each([
    ["halves", ["1: 2", "2: 1", "3: 4 5", "4: 3 5", "5: 3 4"]],
    ["ring", ["1: 2 5", "2: 1 3", "3: 2 4", "4: 3 5", "5: 1 4"]],
    ["bridge", ["1: 2 5", "2: 1 5", "3: 4 5", "4: 3 5", "5: 1 2 3 4"]],
    // The leader can send but cannot receive.
    ["one-way", ["1: 2 3 4 5", "2: 1 3 4 5", "3: ", "4: 1 2 3 5", "5: 1 2 3 4"]],
  ] as const)("the %s partition leaves exactly the expected links connected", (shape, expected) => {
    expect(connectivity(withLinks(linksOf(partitionInto(shape, five()))))).toEqual(expected);
  });

  test("halves follow a site's border, and the other shapes ignore it", () => {
    const sites = { groups: [{ nodeIds: [1, 2, 3] }, { nodeIds: [4, 5] }], roundTripMs: 80 };
    const view = five([0, { kind: "sites-changed", sites }]);
    const halves = withLinks(linksOf(partitionInto("halves", view)));
    expect(connectivity(halves)).toEqual(["1: 2 3", "2: 1 3", "3: 1 2", "4: 5", "5: 4"]);
    expect(partitionInto("bridge", view)).toEqual(partitionInto("bridge", five()));
  });

  test("switching partition shapes reconnects the required links and keeps their other faults", () => {
    const slow = link(1, 3, { cut: true, delayMs: 40 });
    const oneWay = linksOf(partitionInto("one-way", withLinks([slow])));
    expect(oneWay.filter(({ source }) => source === 1)).toEqual([]);
    const bridge = linksOf(partitionInto("bridge", withLinks([{ ...slow, target: 5 }])));
    expect(bridge).toContainEqual({ ...slow, target: 5, cut: false });
  });
});

test("a link setting applies to all links, and reads as null if they differ", () => {
  const lossy = linksOf(setOnAllLinks(five(), "dropRate", 0.2));
  expect(lossy).toHaveLength(20);
  expect(uniformSetting(withLinks(lossy), "dropRate")).toBe(0.2);
  expect(linksOf(setOnAllLinks(withLinks(lossy), "dropRate", 0.2))).toEqual([]);
  expect(uniformSetting(withLinks(lossy.slice(1)), "dropRate")).toBeNull();
  expect(uniformSetting(five(), "dropRate")).toBe(0);
});

test("faults can be reset by category or all at once", () => {
  expect(resetAllActions(five())).toEqual([]);
  const timing = { ...DEFAULT_TIMING, heartbeatMs: 100 };
  const load = { requestsPerSecond: 9, answeredPerSecond: 0, failedPerSecond: 0, latencyMs: 0 };
  const broken = five(
    [2, { kind: "disk-changed", disk: { delayMs: 0, fail: false, full: true } }],
    [4, { kind: "clock-changed", rate: 2 }],
    [0, { kind: "timing-changed", timing }],
    [0, { kind: "load-changed", load }],
    [0, links(cut(1, 2))],
  );
  expect(resetActions("hosts", broken)).toMatchObject([
    { kind: "disk", nodeId: 2 },
    { kind: "clock", nodeId: 4, clock: { rate: 1 } },
  ]);
  expect(resetAllActions(broken).map(({ kind }) => kind)).toEqual([
    "heal",
    "disk",
    "clock",
    "timing",
    "load",
  ]);
});

test("resetting all faults keeps the rules of elections", () => {
  const paper = { ...DEFAULT_TIMING, preVote: false, checkQuorum: false };
  expect(resetAllActions(five([0, { kind: "timing-changed", timing: paper }]))).toEqual([]);
  const timing = { ...paper, heartbeatMs: 100, entriesPerAppendMax: 1 };
  expect(resetAllActions(five([0, { kind: "timing-changed", timing }]))).toEqual([
    { kind: "timing", timing: paper },
  ]);
});

test("resetting the timeouts of attached nodes returns to their own, even from the defaults", () => {
  const own = { heartbeatMs: 200, electionTimeoutMinMs: 4000, electionTimeoutMaxMs: 5000 };
  const attached: ObservationSpec = [
    1,
    { kind: "attached", clockErrorUs: 1, configuredTiming: own },
  ];
  expect(resetAllActions(five(attached))).toEqual([]);
  const changed = five(attached, [0, { kind: "timing-changed", timing: DEFAULT_TIMING }]);
  expect(resetAllActions(changed)).toEqual([{ kind: "timing", timing: own }]);
});
