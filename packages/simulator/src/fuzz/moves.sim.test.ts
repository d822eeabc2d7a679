/** Tests the remedies that the simulated operator applies to a move that does not finish. */
import { CUT, NO_DISK_FAULT } from "@raftarium/faults";
import { expect, test } from "vitest";
import { RELIABLE_NETWORK } from "@raftarium/sim-environment/base/swarm-settings";
import { DEFAULT_NODE_SETTINGS } from "@raftarium/sim-cluster/settings";
import type { FaultAction, InjectedFault } from "../base/faults.ts";
import { simulate } from "./simulation.ts";

function during(fromSeconds: number, untilSeconds: number, deed: FaultAction): InjectedFault {
  return { fault: "move", atUs: fromSeconds * 1e6, untilUs: untilSeconds * 1e6, deed };
}

test("the operator forces the move of a leader that alone has logged another move", () => {
  const links = [1, 3].map((target) => ({ ...CUT, source: 2, target }));
  const disk = { ...NO_DISK_FAULT, hangs: true };
  const schedule = [
    // Node 2 moves, but is not heard until node 1 leads and has the only working disk.
    during(2, 6, { kind: "links", links }),
    during(2, 2, { kind: "move", nodeIds: [2], corrected: "all", isForced: true }),
    during(4, 4, { kind: "transfer-leadership", nodeId: 1 }),
    during(5, 8, { kind: "disk", nodeId: 2, disk }),
    during(5, 8, { kind: "disk", nodeId: 3, disk }),
    during(7, 8, { kind: "crash", victims: [2, 3].map((nodeId) => ({ nodeId, restartUs: 0 })) }),
    during(7, 7, { kind: "move", nodeIds: [1], corrected: "all" }),
  ];
  const overrides = {
    ...DEFAULT_NODE_SETTINGS,
    network: RELIABLE_NETWORK,
    checkQuorum: true,
    lateFounderUs: 0,
    clientCount: 0,
    // An earlier write blocks each hung disk, so the new address cannot survive the crash there.
    storeCommandUs: 100_000,
  };
  // Only the runs that heal all three nodes try a unanimous election first.
  const stalled = [1, 2, 3, 4].flatMap((seed) => {
    const { violation, faults } = simulate({
      seed,
      nodeCount: 3,
      seconds: 10,
      overrides,
      schedule,
    });
    expect(violation).toBeNull();
    const counts = Object.fromEntries(faults);
    return "moves declared again" in counts ? [counts] : [];
  });
  expect(stalled).not.toEqual([]);
  for (const counts of stalled) {
    expect(counts).toMatchObject({ "most voters moved": 1, "move forced": 1 });
    expect(counts).not.toHaveProperty("nobody who was healed can be elected");
  }
});

test("the operator moves a voter again that a peer refuses at its old address", () => {
  const links = [1, 3].map((source) => ({ ...CUT, source, target: 2 }));
  const swap = { kind: "move", nodeIds: [1, 3], isSwap: true } as const;
  const schedule = [
    // Node 2 misses the first swap, and the second one returns both nodes to their addresses.
    during(2, 8, { kind: "links", links }),
    during(3, 3, { ...swap, corrected: "theirs", isForced: true }),
    during(7, 7, { ...swap, corrected: "own" }),
  ];
  const overrides = {
    ...DEFAULT_NODE_SETTINGS,
    network: RELIABLE_NETWORK,
    checkQuorum: true,
    lateFounderUs: 0,
    clientCount: 0,
  };
  // Only the runs that leave node 1 or 3 faulty need the vote of node 2.
  const stalled = [5, 6, 7, 8].flatMap((seed) => {
    const run = simulate({ seed, nodeCount: 3, seconds: 10, overrides, schedule });
    expect(run.violation).toBeNull();
    const counts = Object.fromEntries(run.faults);
    return "returned voter moved again" in counts ? [counts] : [];
  });
  expect(stalled).not.toEqual([]);
  for (const counts of stalled)
    expect(counts).not.toHaveProperty("nobody who was healed can be elected");
});
