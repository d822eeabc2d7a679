/** Tests membership changes that time out in an interactive cluster. */
import type { ClusterAction } from "@raftarium/faults";
import { votersOf } from "@raftarium/observer";
import { expect, test } from "vitest";
import { ObservedCluster } from "./testing/observed-cluster.ts";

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

test.each<[string, (leaderId: number, others: number[]) => ClusterAction]>([
  ["is cut off", (leaderId, others) => ({ kind: "partition", groups: [[leaderId], others] })],
  ["is paused", (nodeId) => ({ kind: "pause", nodeId })],
  ["crashes", (nodeId) => ({ kind: "crash", nodeId })],
])("a node is added by the next leader if the first one %s", (_, fault) => {
  const sim = new ObservedCluster(1, 3, {}, { finishesLateChanges: true }).run(2);
  const leaderId = sim.cluster.leaderId!;
  const results: boolean[] = [];
  sim.cluster.act({ kind: "add-node" }, ({ ok }) => void results.push(ok));
  const others = listNodeIds(sim).filter((nodeId) => nodeId !== leaderId);
  sim.act(fault(leaderId, others));
  sim.run(5);
  expect(results).toEqual([true]);
  expect(votersOf(sim.view)).toEqual([1, 2, 3, 4]);
});

test("a change has an unknown outcome at its timeout, even while its leader holds the entry", () => {
  const sim = new ObservedCluster(1, 3, {}, { finishesLateChanges: true }).run(2);
  const messages: string[] = [];
  sim.act({ kind: "partition", groups: [[1], [2], [3]] });
  sim.cluster.act({ kind: "add-node" }, ({ message }) => void messages.push(message));
  sim.run(21);
  expect(messages).toEqual([expect.stringContaining("unknown outcome")]);
});
