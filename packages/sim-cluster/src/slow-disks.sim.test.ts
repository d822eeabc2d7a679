/** Tests elections when an fsync takes about as long as the election timeout (300 to 600 ms). */
import { NO_DISK_FAULT } from "@raftarium/faults";
import { describe, expect, test } from "vitest";
import { PUT_REQUEST, ObservedCluster } from "./testing/observed-cluster.ts";

const ELECTION_SECONDS = 0.6;
/**
 * Number of sequential fsyncs in a failover: the candidate's vote, the other nodes' votes, the new
 * leader's no-op entry and the client's write.
 */
const SYNCS = 4;

describe.each([100, 360, 1000])("with an fsync latency of %i ms", (delayMs) => {
  const slow = [
    ["all nodes", [1, 2, 3, 4, 5]],
    ["a majority", [1, 2, 3]],
    ["one node", [1]],
  ] as const;
  test.each(slow)(
    "with slow disks on %s, a new leader accepts writes soon after a leader crash",
    (_label, nodeIds) => {
      for (let seed = 1; seed <= 5; seed += 1) {
        const sim = new ObservedCluster(seed).run(2);
        for (const nodeId of nodeIds) {
          sim.act({ kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, delayMs } });
        }
        const fromUs = sim.run(2).cluster.nowUs;
        sim.act({ kind: "crash", nodeId: sim.leaderId });
        let result = sim.ask(PUT_REQUEST);
        const secondsPassed = (): number => (sim.cluster.nowUs - fromUs) / 1_000_000;
        while (result?.outcome !== "ok" && secondsPassed() < 60) result = sim.ask(PUT_REQUEST);
        const seconds = secondsPassed();
        // Allow for repeated elections after a split vote.
        expect(seconds).toBeLessThan(3 * (ELECTION_SECONDS + (SYNCS * delayMs) / 1000));
      }
    },
  );
});
