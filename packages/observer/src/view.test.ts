/** Tests the query functions on cluster views. */
import { expect, test } from "vitest";
import { endedTermOf, entryAt } from "./index.ts";
import { newNode } from "./node-fold.ts";
import { entries } from "./testing/index.ts";

type Nodes = Parameters<typeof endedTermOf>[0];

/** Returns three nodes in term 3 with node 1 as leader, applying overrides to the first two. */
function nodes(first: Partial<Nodes[0]>, second: Partial<Nodes[0]> = {}): Nodes {
  const follower = { health: "running", role: "follower", term: 3, leaderId: 1 } as const;
  return [
    { ...follower, nodeId: 1, role: "leader", ...first },
    { ...follower, nodeId: 2, ...second },
    { ...follower, nodeId: 3 },
  ];
}

test("endedTermOf returns a term only when no process can be the leader of that term or a later one", () => {
  expect(endedTermOf(nodes({}))).toBeNull();
  expect(endedTermOf(nodes({ health: "paused" }))).toBeNull();
  expect(endedTermOf(nodes({ health: "crashed" }))).toBe(3);
  const restarted = { role: "follower", leaderId: null } as const;
  expect(endedTermOf(nodes(restarted))).toBe(3);
  expect(endedTermOf(nodes({ ...restarted, health: "starting", term: 0 }))).toBeNull();
  const elected = { role: "leader", term: 4, leaderId: 2 } as const;
  expect(endedTermOf(nodes({ health: "crashed" }, elected))).toBeNull();
});

test("endedTermOf returns null if a follower names a leader that has not yet reported its own leadership", () => {
  const candidate = { role: "candidate", term: 4, leaderId: null } as const;
  const [first, , third] = nodes({ health: "crashed" });
  const known = nodes({ health: "crashed" }, candidate);
  expect(endedTermOf(known)).toBe(3);
  const withNewLeader = [first!, known[1]!, { ...third!, term: 4, leaderId: 2 }];
  expect(endedTermOf(withNewLeader)).toBeNull();
});

test("entryAt finds an entry by index when the entries in view do not start at 1", () => {
  const node = { ...newNode(1), entries: entries(10, 14, 1) };
  expect([9, 12, 15].map((index) => entryAt(node, index)?.description)).toEqual([
    undefined,
    "k12=v",
    undefined,
  ]);
});
