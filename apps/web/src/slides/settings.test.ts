/** Tests the settings that a slide lists. */
import { DEFAULT_TIMING, EMPTY_VIEW, type ClusterNode } from "@raftarium/observer";
import { expect, test } from "vitest";
import { listSettings } from "./settings.ts";

const nodeWith = (nodeId: number, delayMs: number, clockRate = 1) =>
  ({ nodeId, clockRate, disk: { delayMs, fail: false, full: false } }) as ClusterNode;

test("a slide lists no default setting", () => {
  const view = { ...EMPTY_VIEW, nodes: [nodeWith(1, 0)], timing: DEFAULT_TIMING };
  expect(listSettings(view)).toEqual([]);
});

test("a slide lists the changed rules of elections, and the size of each host fault", () => {
  const nodes = [nodeWith(1, 500), nodeWith(2, 500), nodeWith(3, 0, 2)];
  const timing = { ...DEFAULT_TIMING, heartbeatMs: 100, preVote: false, checkQuorum: false };
  expect(listSettings({ ...EMPTY_VIEW, nodes, timing })).toEqual([
    "Heartbeats: every 100 ms",
    "PreVote is off",
    "CheckQuorum is off",
    "Nodes 1 and 2: disk +500 ms",
    "Node 3: clock 2×",
  ]);
});
