/** Tests the diagnosis that a node reports in its status. */
import { EMPTY_NODE } from "@raftarium/observer";
import { expect, test } from "vitest";
import { diagnoseLocally } from "./diagnosis.ts";

const configuration = { ...EMPTY_NODE.configuration, voters: [1, 2, 3, 4, 5] };
const NODE = { ...EMPTY_NODE, nodeId: 1, configuration };

test("a leader's diagnosis reports a missing quorum, and a follower's only its own problems", () => {
  const leader = { ...NODE, role: "leader", leaderId: 1 } as const;
  expect(diagnoseLocally(leader, [], 0)).toBeNull();
  expect(diagnoseLocally(leader, [5], 0)).toBeNull();
  expect(diagnoseLocally(leader, [2, 3, 4], 0)).toBe(
    "Node 1 reaches 2 of 5 nodes; a write needs 3",
  );
  const follower = { ...NODE, leaderId: 2 };
  expect(diagnoseLocally(follower, [], 0)).toBeNull();
  expect(diagnoseLocally({ ...follower, waitingSinceUs: 1_000_000 }, [], 3_100_000)).toBe(
    "Node 1 waits for its disk, 2.1 s",
  );
});

test("the diagnosis of a node without a leader describes the state of the election", () => {
  expect(diagnoseLocally(NODE, [], 0)).toBe(
    "Node 1 knows no leader: when its timer runs out, it asks for votes",
  );
  const candidate = { ...NODE, role: "candidate", votesGranted: [1] } as const;
  expect(diagnoseLocally(candidate, [], 0)).toBe(
    "Node 1 asks for votes: it has 1 of the 3 that it needs",
  );
});

test("a pending move replaces the state of the election, but not a problem of the node's disk", () => {
  const move = "every voter must run";
  expect(diagnoseLocally(NODE, [], 0, move)).toBe("Node 1 has no leader: every voter must run");
  expect(diagnoseLocally({ ...NODE, waitingSinceUs: 0 }, [], 2_100_000, move)).toBe(
    "Node 1 waits for its disk, 2.1 s",
  );
});
