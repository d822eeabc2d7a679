/** Tests the conversion of a cluster view to observations. */
import type { ObservationBody } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { createFeed } from "@raftarium/narration";
import { expect, test } from "vitest";
import { stateAsObservations } from "./current-state.ts";

test("a late subscriber's event feed summarizes the state of all nodes in one line", () => {
  const feed = createFeed();
  const ofCluster = (body: ObservationBody) => {
    return { nodeId: 0, incarnation: 1, sequence: 0, timeUs: 3, body };
  };
  for (const observation of stateAsObservations(clusterOf(3), ofCluster, () => 1)) {
    feed.take(observation);
  }
  const lines = feed.lines().map(({ words }) => words.map(({ text }) => text).join(""));
  expect(lines).toEqual(["Nodes 1, 2 and 3 are up"]);
});
