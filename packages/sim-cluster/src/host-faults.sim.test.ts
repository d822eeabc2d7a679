/** Tests what the web UI says about disk and clock faults, on a simulated cluster. */
import { NO_DISK_FAULT } from "@raftarium/faults";
import { Story, clusterSummaryOf, formatNodeStatus, spansToText } from "@raftarium/narration";
import { createFold } from "@raftarium/observer";
import { expect, test } from "vitest";
import { ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";

const FULL = { ...NO_DISK_FAULT, full: true };

/** Returns a cluster of three nodes that has a leader, and the lines since then, oldest first. */
function startCluster() {
  const sim = new ObservedCluster(1, 3).run(2);
  const { leaderId, view: start } = sim;
  const lines = () => {
    const [story, fold] = [new Story(), createFold()];
    for (const observation of sim.observations) {
      story.take(observation, () => fold.glance());
      fold.apply(observation);
    }
    return story
      .linesAt(sim.view)
      .filter(({ atUs }) => atUs >= start.timeUs)
      .toReversed();
  };
  const titles = () => lines().map(({ title }) => spansToText(title));
  return { sim, leaderId, followerId: (leaderId % 3) + 1, lines, titles };
}

test("a node that a disk error ended says so, and its disk is not called healthy", () => {
  const { sim, followerId: nodeId, titles } = startCluster();
  sim.act({ kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, fail: true } });
  sim.ask(PUT_REQUEST);
  expect(titles()).toEqual([
    `Node ${nodeId} has a disk that will fail the next write`,
    `Node ${nodeId} crashed on a disk error`,
  ]);
  expect(formatNodeStatus(sim.node(nodeId))).toBe("crashed (disk error)");
});

test("a follower with a full disk has one line, which says why it still stores entries", () => {
  const { sim, followerId: nodeId, leaderId, lines } = startCluster();
  sim.act({ kind: "disk", nodeId, disk: FULL });
  expect(sim.ask(PUT_REQUEST)?.outcome).toBe("ok");
  expect(sim.run(2).node(nodeId).durableIndex).toBe(sim.node(leaderId).lastIndex);
  expect(lines().map(({ caveat }) => caveat)).toEqual([expect.stringContaining("reserved")]);
});

test("the first put fails once all disks are full, as the summary says", () => {
  const { sim } = startCluster();
  for (const nodeId of sim.cluster.nodeIds) sim.act({ kind: "disk", nodeId, disk: FULL });
  expect(sim.run(2).ask(PUT_REQUEST)?.outcome).toBe("failed");
  expect(spansToText(clusterSummaryOf(sim.view))).toContain("Puts fail");
});

test("the summary follows the leader's knowledge of full disks, in both directions", () => {
  const { sim } = startCluster();
  const summary = () => spansToText(clusterSummaryOf(sim.view));
  for (const nodeId of sim.cluster.nodeIds) sim.act({ kind: "disk", nodeId, disk: FULL });
  expect(summary()).not.toContain("Puts fail");
  sim.run(2);
  for (const nodeId of sim.cluster.nodeIds) sim.act({ kind: "disk", nodeId, disk: NO_DISK_FAULT });
  expect(summary()).toContain("accepts no puts");
  for (let step = 0; step < 2000 && !summary().includes("Writes succeed"); step += 1)
    sim.run(0.001);
  expect(summary()).toContain("Writes succeed");
  expect(sim.ask(PUT_REQUEST)?.outcome).toBe("ok");
});

test("the failed campaigns of a fast clock share a line, which a later victory leaves in place", () => {
  const { sim, followerId: nodeId, leaderId, titles } = startCluster();
  const skippedCount = sim.observations.length;
  sim.act({ kind: "clock", nodeId, clock: { rate: 10 } });
  sim.run(2);
  while (sim.node(nodeId).role !== "pre-candidate") sim.run(0.001);
  const defeats = sim.observations
    .slice(skippedCount)
    .filter(
      ({ body }) =>
        body.kind === "role-changed" && body.role === "follower" && body.leaderId === leaderId,
    );
  const counted = `Node ${nodeId} campaigned without winning, ${defeats.length} times`;
  expect(titles().slice(1)).toEqual([counted]);
  sim.act({ kind: "crash", nodeId: leaderId });
  sim.run(2);
  expect(titles().slice(1, 3)).toEqual([counted, `Node ${leaderId} crashed as the leader`]);
  expect(titles().at(-1)).toContain(`Node ${sim.leaderId} won`);
});
