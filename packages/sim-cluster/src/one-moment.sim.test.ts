/**
 * Nodes under load report their state at different times. Tests that their reports are aligned to a
 * single moment.
 */
import { alignWithLeader, leaderOf, type ClusterNode, type ClusterView } from "@raftarium/observer";
import { expect, test } from "vitest";
import { ObservedCluster } from "./testing/observed-cluster.ts";

/** Returns the nodes whose displayed state is impossible in Raft or implausibly far behind. */
function impossible(view: ClusterView): readonly ClusterNode[] {
  const leader = leaderOf(view)!;
  return view.nodes.filter(
    ({ lastIndex, commitIndex, entries }) =>
      lastIndex > leader.lastIndex ||
      commitIndex > leader.commitIndex ||
      entries.at(-1)?.index !== lastIndex ||
      lastIndex < leader.commitIndex - 100,
  );
}

test("alignWithLeader gives a consistent view of nine nodes under load that report at different times", () => {
  const sim = new ObservedCluster(3, 9).run(2);
  const { cluster } = sim;
  cluster.act({ kind: "load", requestsPerSecond: 2000 });
  cluster.setBatching(true);
  let seen = 0;
  for (let round = 0; round < 36; round += 1) {
    // The nodes report in turn, each a few times per second.
    sim.run(0.03);
    cluster.flushBatched(cluster.nodeIds[(round * 4) % 9]);
    if (round < 9) continue;
    const { view } = sim;
    seen += impossible(view).length;
    expect(impossible(alignWithLeader(view))).toEqual([]);
  }
  expect(seen).toBeGreaterThan(50);
  cluster.act({ kind: "load", requestsPerSecond: 0 });
  cluster.flushBatched();
  cluster.setBatching(false);
  const { view } = sim.run(1);
  expect(alignWithLeader(view)).toBe(view);
});
