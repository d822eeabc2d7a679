/** Tests membership changes on real processes while clients write. */
import { expect, test } from "vitest";
import type { NodeStatus } from "./playground.ts";
import { eventually } from "./spawn.ts";
import { Writers } from "./writers.ts";
import type { StablePlayground } from "./stable-playground.ts";
import { changeMembership, ids, rejectionMessage, start } from "./membership-changes.ts";

/** Returns the learners of every configuration that the nodes have reported. */
async function formerLearners(playground: StablePlayground): Promise<number[]> {
  return (await playground.recorded()).flatMap(({ body }) =>
    body.kind === "configuration-changed" ? body.configuration.learners : [],
  );
}

/** Returns the reason why each candidate of a term began its election. */
async function campaignReasons(playground: StablePlayground, term: number): Promise<unknown[]> {
  return (await playground.recorded()).flatMap(({ body }) =>
    body.kind === "role-changed" && body.role === "candidate" && body.term === term
      ? [body.why?.kind]
      : [],
  );
}

test("a cluster of one grows to five, shrinks to three and replaces a wiped node while clients write", async () => {
  const playground = await start("--nodes", "1");
  await playground.put("kept", "yes");
  const writers = new Writers(playground, "grow", 4);
  await writers.waitForWrites(20);
  for (const expected of ["2", "3", "4", "5"]) {
    expect((await changeMembership(playground, "AddNode")).nodeId).toBe(expected);
    await writers.waitForWrites(20);
  }
  expect(await ids(playground)).toEqual(["1", "2", "3", "4", "5"]);
  const roles = async () => (await playground.nodes()).map(({ role }) => role);
  await expect
    .poll(async () => (await roles()).filter((role) => role === "ROLE_FOLLOWER"))
    .toHaveLength(4);
  // Each node joined as a learner, so no write had to wait until it had started and caught up.
  expect(new Set(await formerLearners(playground))).toEqual(new Set([2, 3, 4, 5]));

  // Remove the leader first, which makes it transfer leadership.
  const first = await playground.leader();
  await changeMembership(playground, "RemoveNode", { nodeId: first.id });
  const next = await playground.successor();
  // The leaderless interval is one round of votes: no node waited for its election timeout.
  expect(Number(next.term)).toBe(Number(first.term) + 1);
  expect(await campaignReasons(playground, Number(next.term))).toEqual(["leader-handed-over"]);
  await writers.waitForWrites(20);
  const other = (await ids(playground)).find((id) => id !== next.id) ?? "";
  await changeMembership(playground, "RemoveNode", { nodeId: other });
  await writers.waitForWrites(20);
  expect(await ids(playground)).toHaveLength(3);

  const before = (await playground.nodes()).find(({ id }) => id !== next.id) as NodeStatus;
  expect((await changeMembership(playground, "WipeNode", { nodeId: before.id })).nodeId).toBe("6");
  expect(await ids(playground)).not.toContain(before.id);
  const after = (await playground.nodes())[2] as NodeStatus;
  expect(after).toMatchObject({ id: "6", address: before.address, incarnation: "1" });
  expect(after.pid).not.toBe(before.pid);
  expect(await playground.get("kept", "6")).toBe("yes");

  // Two of the three nodes are a quorum, so the new member must be a voter.
  const victim = await playground.leader();
  await playground.call("CrashNode", { nodeId: victim.id });
  await playground.electLeader([victim.id]);
  await writers.waitForWrites(20);
  await writers.stop();
  await writers.expectNothingLost();
  expect(await playground.violations()).toEqual([]);
});

test("the playground rejects membership changes that would lose the quorum, and gives the reason", async () => {
  const playground = await start("--nodes", "1");
  expect(
    await rejectionMessage(changeMembership(playground, "RemoveNode", { nodeId: "1" })),
  ).toContain("cannot remove node 1: expected another voter to remain, but it is the only one");
  expect(
    await rejectionMessage(changeMembership(playground, "WipeNode", { nodeId: "1" })),
  ).toContain("cannot wipe node 1: expected another voter");
  expect(
    await rejectionMessage(changeMembership(playground, "RemoveNode", { nodeId: "7" })),
  ).toContain("expected node id 1, got 7");
  await changeMembership(playground, "AddNode");
  await changeMembership(playground, "AddNode");
  // A promotion can commit before the promoted node has learned of it.
  const [follower, other] = await eventually("two followers", async () => {
    const followers = (await playground.nodes()).filter(({ role }) => role === "ROLE_FOLLOWER");
    return followers.length === 2 ? followers.map(({ id }) => id) : undefined;
  });
  await playground.call("CrashNode", { nodeId: follower });
  const rejection = await rejectionMessage(
    changeMembership(playground, "RemoveNode", { nodeId: other }),
  );
  expect(rejection).toMatch(
    /cannot remove node \d: expected a majority of the remaining voters \(\d and \d\) to be running, found 1 of 2/,
  );
  await playground.call("Freeze");
  expect(await rejectionMessage(changeMembership(playground, "AddNode"))).toContain(
    "it is frozen; thaw it first",
  );
  await playground.call("Thaw");
  // A crashed node can be removed, because the remaining nodes form a quorum.
  await changeMembership(playground, "RemoveNode", { nodeId: follower });
  await playground.put("after", "yes");
});
