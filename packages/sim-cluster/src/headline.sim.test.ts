/** Compares what the headline says about elections with what the simulated cluster then does. */
import {
  DEFAULT_TIMING,
  NO_DISK_FAULT,
  NO_LINK_FAULT,
  type ClusterAction,
} from "@raftarium/faults";
import { clusterSummaryOf, spansToText } from "@raftarium/narration";
import { leaderOf, type ClusterView } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { SessionDriver, createRng } from "./testing/index.ts";
import { ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";

const NODE_IDS = [1, 2, 3, 4, 5];
const PROMISE = /can elect|starts an election|running a PreVote|requesting votes/;
const DENIAL = /No other node can win|no node that reaches a majority can win/;

const summaryOf = (view: ClusterView): string => spansToText(clusterSummaryOf(view));

/** Returns the action that cuts the selected link directions, and heals all others. */
function cut(isCut: (source: number, target: number) => boolean): ClusterAction {
  const links = NODE_IDS.flatMap((source) =>
    NODE_IDS.filter((target) => target !== source).map((target) => ({
      ...NO_LINK_FAULT,
      source,
      target,
      cut: isCut(source, target),
    })),
  );
  return { kind: "links", links };
}

/** Returns true if a node wins an election within the given time. */
function electsLeader(sim: ObservedCluster, seconds: number): boolean {
  const termBefore = leaderOf(sim.view)?.term ?? 0;
  for (let step = 0; step < seconds * 50; step += 1) {
    if ((leaderOf(sim.run(0.02).view)?.term ?? 0) > termBefore) return true;
  }
  return false;
}

describe.each([
  { preVote: true, checkQuorum: true },
  { preVote: true, checkQuorum: false },
  { preVote: false, checkQuorum: true },
  { preVote: false, checkQuorum: false },
])("with PreVote $preVote and CheckQuorum $checkQuorum", (rules) => {
  test("the headline predicts whether a partly connected cluster elects a leader", () => {
    const predictions = new Set<boolean>();
    for (let seed = 1; seed <= 24; seed += 1) {
      const rng = createRng(seed);
      const sim = new ObservedCluster(seed).run(1);
      const { leaderId } = sim;
      const hub = (leaderId % NODE_IDS.length) + 1;
      sim.act({ kind: "timing", timing: { ...DEFAULT_TIMING, ...rules } });
      if (rng.happens(0.5)) {
        // The hub misses an entry, so the other nodes will refuse to vote for it.
        sim.act(cut((source, target) => source === leaderId && target === hub));
        expect(sim.ask({ ...PUT_REQUEST, nodeId: leaderId })?.outcome).toBe("ok");
      }
      if (rng.happens(0.4)) sim.act({ kind: "crash", nodeId: leaderId });
      const networks = [
        cut((source, target) => source !== hub && target !== hub),
        cut((_, target) => target === leaderId),
        cut(() => rng.happens(0.4)),
      ];
      sim.act(networks[seed % networks.length]!);
      const summary = summaryOf(sim.view);
      if (!PROMISE.test(summary) && !DENIAL.test(summary)) continue;
      predictions.add(PROMISE.test(summary));
      // Without PreVote, candidates that cannot win may disrupt dozens of elections.
      const seconds = PROMISE.test(summary) ? 60 : 5;
      expect
        .soft(electsLeader(sim, seconds), `seed ${seed}: ${summary}`)
        .toBe(PROMISE.test(summary));
    }
    expect(predictions).toEqual(new Set([true, false]));
  });
});

test("the headline knows that a simulation started without CheckQuorum", () => {
  const driver = new SessionDriver();
  const run = { seed: 1, nodeCount: 5, actions: [], basicElections: true };
  driver.begin(run, "leader", { speed: 1, frozen: false });
  const { nodeId, term } = leaderOf(driver.wait(1).view)!;
  driver.send({ kind: "act", id: 0, action: cut((_, target) => target === nodeId) });
  expect(summaryOf(driver.wait(5).view)).toBe(
    `Node ${nodeId} still leads term ${term}, but cannot commit without a majority. No other node can win an election.`,
  );
});

test("with slow disks, the headline says that a node requests votes only once it has sent a request", () => {
  const sim = new ObservedCluster(1, 3).run(1);
  const disk = { ...NO_DISK_FAULT, delayMs: 100 };
  for (const nodeId of [1, 2, 3]) sim.act({ kind: "disk", nodeId, disk });
  sim.act({ kind: "crash", nodeId: sim.leaderId });
  sim.observations.length = 0;
  const hasAsked = (): boolean =>
    sim.observations.some(
      ({ body }) => body.kind === "message-sent" && body.message.kind === "vote",
    );
  const summaries = new Set<string>();
  while (!hasAsked()) {
    summaries.add(summaryOf(sim.view).replaceAll(/\d/g, "N"));
    sim.run(0.005);
  }
  expect(summaries).toContain(
    "No leader. Node N waits for its disk before requesting votes. Slow disks delay the election.",
  );
  expect([...summaries].join()).not.toContain("is requesting votes");
  expect(summaryOf(sim.view)).toContain("is requesting votes");
});
