/** Compares the predictions about sites with what a cluster does, and tests delayed forwarding. */
import {
  NO_LINK_FAULT,
  ONE_SITE,
  ROUND_TRIPS_MS,
  siteLayoutsOf,
  sitesAction,
  type ActionOf,
  type ClusterAction,
  type LinkFault,
  type SiteLayout,
} from "@raftarium/faults";
import { clusterSummaryOf, spansToText } from "@raftarium/narration";
import { criticalSitesOf, predictedPutMs, sitesOf, type Site } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";
import type { RequestResult } from "./client.ts";

function moveLeader(sim: ObservedCluster, nodeId: number): ObservedCluster {
  sim.act({ kind: "transfer-leadership", nodeId });
  expect(sim.run(1).leaderId).toBe(nodeId);
  return sim;
}

/** Returns a cluster that node 1 leads. */
function clusterIn(layout: SiteLayout, roundTripMs = 80): ObservedCluster {
  const sim = new ObservedCluster(
    1,
    layout.reduce((sum, size) => sum + size),
  ).run(1.5);
  expect(sim.act(sitesAction(sim.cluster.nodeIds, layout, roundTripMs))?.ok).toBe(true);
  return moveLeader(sim, 1);
}

const putAt = (sim: ObservedCluster, nodeId: number): RequestResult =>
  sim.ask({ ...PUT_REQUEST, nodeId })!;

function expectPredictedDuration(sim: ObservedCluster, site: Site): void {
  const predictedMs = predictedPutMs(sim.view, site) ?? NaN;
  for (const nodeId of site.nodeIds) {
    const { outcome, tookUs } = putAt(sim, nodeId);
    expect(outcome).toBe("ok");
    expect(Math.abs(tookUs / 1000 - predictedMs), `node ${nodeId}`).toBeLessThan(5);
  }
}

const criticalNames = ({ view }: ObservedCluster): string[] =>
  criticalSitesOf(view).map(({ name }) => name);

const LAYOUTS = [3, 4, 5, 6, 7].flatMap(siteLayoutsOf);

describe.each(LAYOUTS.map((layout) => [layout.join(" + "), layout] as const))("%s", (_, layout) => {
  test.each(ROUND_TRIPS_MS)(
    "with a round trip of %i ms, each put takes its predicted time",
    (ms) => {
      const sim = clusterIn(layout, ms);
      for (const { nodeIds } of sitesOf(sim.view)) {
        moveLeader(sim, nodeIds[0]!);
        for (const site of sitesOf(sim.view)) expectPredictedDuration(sim, site);
      }
    },
  );

  test.each(["crashes", "is cut off"])(
    "the headline predicts whether writes stop if a site %s",
    (how) => {
      for (const index of layout.keys()) {
        const sim = clusterIn(layout);
        const lost = sitesOf(sim.view)[index]!;
        const others = sitesOf(sim.view).toSpliced(index, 1);
        const left = others.flatMap(({ nodeIds }) => nodeIds);
        const headline = spansToText(clusterSummaryOf(sim.view));
        expect(headline).toMatch(/(even if any one site|stop if site .+) fails/u);
        const shouldStop = new RegExp(`stop if site .*${lost.name}`, "u").test(headline);
        if (how === "crashes")
          for (const nodeId of lost.nodeIds) sim.act({ kind: "crash", nodeId });
        else sim.act({ kind: "partition", groups: [lost.nodeIds, left] });
        expect(putAt(sim.run(3), left[0]!).outcome, lost.name).toBe(shouldStop ? "failed" : "ok");
        expect(predictedPutMs(sim.view, others[0]!) === null).toBe(shouldStop);
        if (!shouldStop) for (const site of others) expectPredictedDuration(sim, site);
      }
    },
  );
});

test.each<ActionOf<"crash" | "pause" | "partition">>([
  { kind: "crash", nodeId: 3 },
  { kind: "pause", nodeId: 3 },
  { kind: "partition", groups: [[1, 2, 4, 5]] },
])("the predictions do not count a voter after a $kind", (action) => {
  const [two, three] = [clusterIn([3, 2]), clusterIn([2, 2, 1])];
  for (const sim of [two, three]) sim.act(action);
  expect(criticalNames(two)).toEqual(["A", "B"]);
  expect(criticalNames(three)).toEqual(["A"]);
  expectPredictedDuration(two, sitesOf(two.view)[1]!);
});

test("the predictions do not count learners", () => {
  const sim = clusterIn([3, 2]);
  sim.act({ kind: "set-voters", nodeIds: [1, 4, 5] });
  expect(criticalNames(sim.run(1))).toEqual(["B"]);
  for (const site of sitesOf(sim.view)) expectPredictedDuration(sim, site);
});

test("sites outlast Heal all and membership changes, and end with the action for one site", () => {
  const sim = clusterIn([2, 2, 1]);
  const placement = (): string =>
    sitesOf(sim.view)
      .map(({ nodeIds }) => nodeIds.join(""))
      .join(" ");
  sim.act({ kind: "heal" });
  sim.act({ kind: "wipe", nodeId: 5 });
  sim.act({ kind: "wipe", nodeId: 3 });
  expect(placement()).toBe("12 47 6");
  sim.act({ kind: "add-node" });
  expect(placement()).toBe("12 47 68");
  for (const site of sitesOf(sim.run(1).view)) expectPredictedDuration(sim, site);
  sim.act(ONE_SITE);
  expect(sim.run(1).view.sites).toBeUndefined();
  expect(putAt(sim, 8).tookUs).toBeLessThan(35_000);
});

test("of two overlapping requests to add a node, one places it in a site and one is refused", () => {
  const sim = clusterIn([2, 2, 1]);
  const messages: string[] = [];
  for (let count = 0; count < 2; count += 1)
    sim.cluster.act({ kind: "add-node" }, ({ message }) => messages.push(message));
  const { sites } = sim.run(3).view;
  expect(messages.toSorted()).toEqual(["", expect.stringContaining("node 6 was being added")]);
  expect(sites?.groups.flatMap(({ nodeIds }) => nodeIds)).toEqual([1, 2, 3, 4, 5, 6]);
});

describe("the links of a new node", () => {
  /** Cuts `side` off, performs the actions, and returns the nodes that node 6 then cannot reach. */
  function listCutPeers(side: readonly number[], ...actions: readonly ClusterAction[]): number[] {
    const sim = clusterIn([2, 2, 1]);
    const rest = sim.cluster.nodeIds.filter((nodeId) => !side.includes(nodeId));
    sim.act({ kind: "partition", groups: [side, rest] });
    for (const action of actions) {
      // A node that is cut off never becomes a voter, so its action does not end.
      sim.cluster.act(action, () => {});
      sim.run(1);
    }
    const cuts = [...sim.view.links.values()].filter(({ cut, source }) => cut && source === 6);
    const peerIds = cuts.map(({ target }) => target);
    expect(sim.node(6).lastIndex === 0).toBe(peerIds.includes(sim.leaderId));
    return peerIds;
  }

  test("are cut in a cut-off site, even if it replaces the site's only node", () => {
    expect(listCutPeers([5], { kind: "add-node" })).toEqual([1, 2, 3, 4]);
    expect(listCutPeers([5], { kind: "wipe", nodeId: 5 })).toEqual([1, 2, 3, 4]);
    expect(listCutPeers([3, 4], { kind: "wipe", nodeId: 3 })).toEqual([1, 2, 5]);
  });

  test("work if only another site is cut off, as released runs expect", () => {
    expect(listCutPeers([3, 4], { kind: "add-node" })).toEqual([]);
  });

  test("work if only a part of its site is cut off, or if the cut has ended", () => {
    expect(listCutPeers([3], { kind: "wipe", nodeId: 4 })).toEqual([]);
    expect(listCutPeers([5], { kind: "heal" }, { kind: "add-node" })).toEqual([]);
    expect(
      listCutPeers([3, 4], sitesAction([1, 2, 3, 4, 5], [3, 2], 80), { kind: "add-node" }),
    ).toEqual([]);
  });
});

test.each([
  [[[1], [2]], 80, "node 3 in 0 places"],
  [
    [
      [1, 2],
      [2, 3],
    ],
    80,
    "node 2 in 2 places",
  ],
  [
    [
      [1, 2],
      [3, 4],
    ],
    80,
    "a node out of 1, 2, 3",
  ],
  [[[1], [2], [3], []], 80, "at most 3 sites"],
  [[[1, 2], [3]], 0, "round_trip_ms from 2 to 10000"],
])("the sites %j with a round trip of %i ms are refused", (groups, roundTripMs, message) => {
  const sim = new ObservedCluster(1, 3);
  expect(sim.act({ kind: "sites", groups, roundTripMs })?.message).toContain(message);
  expect(sim.view.sites).toBeUndefined();
});

describe("a forwarded put", () => {
  const towardLeader = (fault: Partial<LinkFault>): ActionOf<"link"> => ({
    kind: "link",
    link: { ...NO_LINK_FAULT, source: 3, target: 1, ...fault },
  });

  test.each<[string, ActionOf<"link">, number]>([
    ["pays a link's delay on top of the distance", towardLeader({ delayMs: 100 }), 182],
    [
      "ignores a delay of certain message kinds",
      towardLeader({ delayMs: 100, messageKinds: ["vote"] }),
      82,
    ],
  ])("%s", (_, action, expectedMs) => {
    const sim = clusterIn([2, 1]);
    sim.act(action);
    expect(Math.floor(putAt(sim, 3).tookUs / 1000)).toBe(expectedMs);
  });

  test.each([1000, 30_000])(
    "is unknown if it is late, with a client timeout of %i ms",
    (timeoutMs) => {
      const sim = clusterIn([3]);
      sim.act(towardLeader({ delayMs: 8000 }));
      expect(sim.ask({ ...PUT_REQUEST, nodeId: 3, timeoutMs })?.outcome).toBe("unknown");
      expect(sim.node(1).rows).toEqual([]);
      expect(sim.run(8).node(1).rows).toMatchObject([{ value: "pear" }]);
    },
  );

  test("arrives in a step of its own, and its response outlives the leader", () => {
    const sim = clusterIn([2, 1]);
    const startUs = sim.cluster.nowUs;
    sim.cluster.ask({ ...PUT_REQUEST, nodeId: 3 });
    while (sim.view.requests.get("put")?.index === null) sim.cluster.next();
    expect(sim.cluster.nowUs - startUs).toBe(40_000);
    sim.run(0.01).act({ kind: "crash", nodeId: 1 });
    expect(sim.run(0.1).view.requests.get("put")?.outcome).toBe("ok");
  });
});
