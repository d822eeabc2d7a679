/** Tests that reports which loaded nodes send at different times are aligned to one moment. */
import { atOneMoment, leaderOf, type ClusterNode, type ClusterView } from "@raftarium/observer";
import { expect, test } from "vitest";
import { Watched } from "../testing/watched.ts";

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

test("atOneMoment gives a consistent view of nine loaded nodes that report at different times", () => {
  const world = new Watched(3, 9).run(2);
  const { cluster } = world;
  cluster.act({ kind: "load", requestsPerSecond: 2000 });
  cluster.gather(true);
  let seen = 0;
  for (let turn = 0; turn < 36; turn += 1) {
    // The nodes report in turn, each a few times per second.
    world.run(0.03);
    cluster.emitGathered(cluster.nodeIds[(turn * 4) % 9]);
    if (turn < 9) continue;
    const { view } = world;
    seen += impossible(view).length;
    expect(impossible(atOneMoment(view))).toEqual([]);
  }
  expect(seen).toBeGreaterThan(50);
  cluster.act({ kind: "load", requestsPerSecond: 0 });
  cluster.emitGathered();
  cluster.gather(false);
  const { view } = world.run(1);
  expect(atOneMoment(view)).toBe(view);
});
