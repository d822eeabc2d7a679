/** Elections on disks whose syncs take as long as an election timeout (300 to 600 ms), and longer. */
import { NO_DISK_FAULT } from "@raftarium/faults";
import { describe, expect, test } from "vitest";
import { PUT, Watched } from "../testing/watched.ts";

const ELECTION_SECONDS = 0.6;
/** One after the other: the candidate's vote, the others' votes, the first entry, and the client's. */
const SYNCS = 4;

describe.each([100, 360, 1000])("syncs of %i ms", (delayMs) => {
  const slow = [
    ["all nodes", [1, 2, 3, 4, 5]],
    ["a majority", [1, 2, 3]],
    ["one node", [1]],
  ] as const;
  test.each(slow)("on %s: who takes over from a dead leader can write", (_who, nodeIds) => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const world = new Watched(seed).run(2);
      for (const nodeId of nodeIds) {
        world.act({ kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, delayMs } });
      }
      const fromUs = world.run(2).cluster.nowUs;
      world.act({ kind: "crash", nodeId: world.leaderId });
      let answer = world.ask(PUT);
      while (answer?.outcome !== "ok") answer = world.ask(PUT);
      const seconds = (world.cluster.nowUs - fromUs) / 1_000_000;
      // Two may campaign at a time: then it takes another election.
      expect(seconds).toBeLessThan(3 * (ELECTION_SECONDS + (SYNCS * delayMs) / 1000));
    }
  });
});
