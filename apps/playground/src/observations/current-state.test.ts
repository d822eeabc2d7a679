/** Tests the conversion of a cluster view to observations. */
import {
  createHeldReport,
  diagnoseNode,
  fold,
  type ClusterView,
  type ObservationBody,
} from "@raftarium/observer";
import { clusterOf, health, viewOf } from "@raftarium/observer/testing";
import { createFeed, headlineOf, spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { stateAsObservations } from "./current-state.ts";

const ofCluster = (body: ObservationBody) => {
  return { nodeId: 0, incarnation: 1, sequence: 0, timeUs: 3, body };
};

test("a late subscriber's event feed summarizes the state of all nodes in one line", () => {
  const feed = createFeed();
  for (const observation of stateAsObservations(clusterOf(3), ofCluster, () => 1)) {
    feed.take(observation);
  }
  const lines = feed.lines().map(({ words }) => words.map(({ text }) => text).join(""));
  expect(lines).toEqual(["Nodes 1, 2 and 3 are up"]);
});

test("a node's divergence leaves the headline when that node restarts, also for a late subscriber", () => {
  const after = (view: ClusterView, nodeId: number, incarnation: number, body: ObservationBody) =>
    fold(view, { nodeId, incarnation, sequence: 0, timeUs: view.timeUs + 1, body });
  const expectHeadline = (view: ClusterView, isViolation: boolean) => {
    for (const each of [view, viewOf(stateAsObservations(view, ofCluster, () => 1))]) {
      expect(spansToText(headlineOf(each)).startsWith("Invariant violated")).toBe(isViolation);
      expect(each.violations).not.toEqual([]);
    }
  };
  const report = { kind: "invariant-violated", invariant: "determinism", explanation: "" } as const;
  const diverged = after(clusterOf(3), 3, 1, report);
  expectHeadline(after(diverged, 2, 2, health("running")), true);
  const restarted = after(diverged, 3, 2, health("running"));
  expectHeadline(restarted, false);
  expectHeadline(after(restarted, 3, 2, report), true);
  // One node's word ends a tie that several have reported.
  const tied = after(diverged, 2, 1, report);
  expect(after(tied, 2, 1, { ...report, hasEnded: true }).violations).toEqual([]);
  expectHeadline(after(tied, 2, 1, { ...report, explanation: "other", hasEnded: true }), true);
  // No restart repairs a violation by the cluster as a whole.
  expectHeadline(after(after(diverged, 0, 1, report), 3, 2, health("running")), true);
});

test("a late subscriber learns of a delayed write, and of the vote that waits for it", () => {
  const vote = { role: "follower", term: 2, votedFor: 3, leaderId: null, reason: "" } as const;
  const view = clusterOf(3, [
    [0, { kind: "speed-changed", speed: 1, frozen: true }],
    [2, { kind: "role-changed", ...vote }],
    [2, createHeldReport(null, [{ id: 1, kind: "write", source: 2, leftUs: 20_000 }])],
  ]);
  const late = viewOf(stateAsObservations(view, ofCluster, () => 1));
  expect(diagnoseNode(late, 2)).toMatchObject({ kind: "disk-waits", withheld: "vote" });
});

test("a late subscriber learns which nodes' events were lost", () => {
  const view = clusterOf(3, [[2, { kind: "gap", droppedCount: 7 }]]);
  const { nodes } = viewOf(stateAsObservations(view, ofCluster, () => 1));
  expect(nodes.map(({ lostCount }) => lostCount)).toEqual([0, 7, 0]);
});
