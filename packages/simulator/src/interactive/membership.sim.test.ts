/** Tests membership changes that time out in an interactive cluster. */
import type { ClusterAction } from "@raftarium/faults";
import { votersOf } from "@raftarium/observer";
import { expect, test } from "vitest";
import { ObservedCluster } from "../testing/observed-cluster.ts";

/** Lets a change time out in a cluster without working links, and then heals it. */
function interrupt(action: ClusterAction, finishesLateChanges: boolean): ObservedCluster {
  const sim = new ObservedCluster(1, 3, {}, { finishesLateChanges }).run(2);
  sim.act({ kind: "partition", groups: [[1], [2], [3]] });
  const messages: string[] = [];
  sim.cluster.act(action, ({ message }) => void messages.push(message));
  sim.run(25).act({ kind: "heal" });
  sim.run(5);
  expect(messages).toEqual([expect.stringContaining("unknown outcome")]);
  return sim;
}

const listNodeIds = ({ view }: ObservedCluster): number[] => view.nodes.map(({ nodeId }) => nodeId);

test.each<[ClusterAction, number[]]>([
  [{ kind: "add-node" }, [1, 2, 3, 4]],
  [{ kind: "remove-node", nodeId: 2 }, [1, 3]],
  [{ kind: "wipe", nodeId: 2 }, [1, 3, 4]],
])("%j is finished after its timeout, except in a released run", (action, nodeIds) => {
  const sim = interrupt(action, true);
  expect(votersOf(sim.view)).toEqual(nodeIds);
  expect(listNodeIds(sim)).toEqual(nodeIds);
  expect(listNodeIds(interrupt(action, false))).toEqual([1, 2, 3]);
});
