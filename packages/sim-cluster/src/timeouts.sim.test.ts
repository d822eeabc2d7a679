/** Compares what the headline and the settings say about timeouts with simulated failovers. */
import { DEFAULT_TIMING, sitesAction } from "@raftarium/faults";
import {
  clusterSummaryOf,
  describeTimeouts,
  resolveTiming,
  spansToText,
} from "@raftarium/narration";
import { expect, test } from "vitest";
import { ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";

const SEEDS = [1, 2, 3, 4, 5, 6];
const RECOVERY_US_MAX = 5_000_000;

type Setting = readonly [
  roundTripMs: number,
  shortestMs: number,
  longestMs: number,
  elections: "default" | "paper",
];

/** Crashes the leader's site of 2 + 2 + 1. Returns the statements before that, and what followed. */
function failOver([roundTripMs, shortestMs, longestMs, elections]: Setting, seed: number) {
  const sim = new ObservedCluster(seed).run(1);
  const { leaderId } = sim;
  const nodeIds = [...new Set([leaderId, ...sim.cluster.nodeIds])];
  sim.act(sitesAction(nodeIds, [2, 2, 1], roundTripMs));
  const timing = {
    ...DEFAULT_TIMING,
    electionTimeoutMinMs: shortestMs,
    electionTimeoutMaxMs: longestMs,
    preVote: elections === "default",
    checkQuorum: elections === "default",
  };
  sim.run(0.3).act({ kind: "timing", timing });
  const { view } = sim.run(0.2);
  const { term, commitIndex } = sim.node(leaderId);
  for (const nodeId of nodeIds.slice(0, 2)) sim.act({ kind: "crash", nodeId });
  const hasRecovered = (): boolean => sim.view.nodes.some((node) => node.commitIndex > commitIndex);
  while (!hasRecovered() && sim.cluster.nowUs - view.timeUs < RECOVERY_US_MAX) sim.run(0.1);
  return {
    headline: spansToText(clusterSummaryOf(view)),
    verdict: describeTimeouts(view),
    hasRecovered: hasRecovered(),
    isFirstTermWon: hasRecovered() && sim.node(sim.leaderId).term === term + 1,
  };
}

test.each<Setting>([
  [150, 300, 600, "default"],
  [150, 300, 310, "default"],
  [80, 100, 110, "default"],
  [80, 100, 110, "paper"],
])(
  "with %i ms between sites, timeouts of %i to %i ms and %s elections, a promised failover happens",
  (...setting) => {
    for (const seed of SEEDS) {
      const { headline, hasRecovered } = failOver(setting, seed);
      expect(headline).toContain("even if any one site fails");
      expect(hasRecovered, `seed ${seed}`).toBe(true);
    }
  },
);

test.each<Setting>([
  [150, 100, 150, "default"],
  [80, 100, 100, "paper"],
])(
  "with %i ms between sites, timeouts of %i to %i ms and %s elections, the headline rightly doubts a failover",
  (...setting) => {
    const runs = SEEDS.map((seed) => failOver(setting, seed));
    expect(runs.find(({ hasRecovered }) => !hasRecovered)?.headline).toContain(
      "but the timeouts may prevent a failover",
    );
  },
);

test.each<readonly [verdict: string, setting: Setting]>([
  ["Elections can time out", [150, 100, 200, "default"]],
  ["Elections can time out", [150, 100, 150, "paper"]],
  ["Votes will often split", [150, 300, 350, "paper"]],
  ["Votes will often split", [30, 300, 310, "paper"]],
])("after '%s' with %j, at least half of the first elections fail", (expected, setting) => {
  const runs = SEEDS.map((seed) => failOver(setting, seed));
  for (const { verdict } of runs) expect(verdict).toContain(expected);
  expect(runs.filter(({ isFirstTermWon }) => !isFirstTermWon).length).toBeGreaterThanOrEqual(3);
});

test.each<Setting>([
  [150, 300, 350, "default"],
  [30, 300, 600, "paper"],
])(
  "with %i ms between sites, timeouts of %i to %i ms and %s elections, no warning appears, and most first elections succeed",
  (...setting) => {
    const runs = SEEDS.map((seed) => failOver(setting, seed));
    for (const { verdict } of runs) expect(verdict).toMatch(/without a heartbeat\.$/u);
    expect(runs.filter(({ isFirstTermWon }) => isFirstTermWon).length).toBeGreaterThan(3);
  },
);

test("a long heartbeat raises the displayed election timeout, as it does the nodes' timers", () => {
  const sim = new ObservedCluster().run(1);
  const timing = { heartbeatMs: 200, electionTimeoutMinMs: 300, electionTimeoutMaxMs: 350 };
  sim.act({ kind: "timing", timing });
  const { view } = sim.run(1);
  expect(resolveTiming(view)).toMatchObject({
    electionTimeoutMinMs: 400,
    electionTimeoutMaxMs: 400,
  });
  expect(describeTimeouts(view)).toContain("after 400 ms without a heartbeat");
  expect(view.nodes.find(({ role }) => role === "follower")?.timer).toMatchObject({
    timeoutTicks: 40,
    tickUs: 10_000,
  });
});

test("a put just after the leader's crash fails without advice for real hosts", () => {
  const sim = new ObservedCluster(1, 3).run(1);
  const { leaderId } = sim;
  sim.act({ kind: "crash", nodeId: leaderId });
  const nodeId = (leaderId % 3) + 1;
  const { outcome, message } = sim.ask({ ...PUT_REQUEST, nodeId, timeoutMs: 250 })!;
  expect([outcome, message]).toEqual(["failed", "etcdserver: no leader"]);
});
