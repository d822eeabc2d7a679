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

test("a cluster of one grows to five and shrinks to three while clients write", async () => {
  const playground = await start("--nodes", "1");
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

  // Two of the remaining three nodes are a quorum.
  const victim = await playground.leader();
  await playground.call("CrashNode", { nodeId: victim.id });
  await playground.electLeader([victim.id]);
  await writers.waitForWrites(20);
  await writers.stop();
  await writers.expectNothingLost();
  expect(await playground.violations()).toEqual([]);
});

test("a wiped node rejoins as a new member and replicates the existing data", async () => {
  const playground = await start("--nodes", "3");
  await playground.put("kept", "yes");
  const before = (await playground.nodes())[1] as NodeStatus;
  expect(before.id).toBe("2");
  expect((await changeMembership(playground, "WipeNode", { nodeId: "2" })).nodeId).toBe("4");
  expect(await ids(playground)).toEqual(["1", "3", "4"]);
  const after = (await playground.nodes())[2] as NodeStatus;
  expect(after).toMatchObject({ address: before.address, incarnation: "1" });
  expect(after.pid).not.toBe(before.pid);
  expect(await playground.get("kept", "4")).toBe("yes");
  // The new member is a voter, so the cluster tolerates the crash of another node.
  const leader = await playground.electLeader();
  const crashedId = ["1", "3"].find((id) => id !== leader.id) ?? "";
  await playground.call("CrashNode", { nodeId: crashedId });
  await playground.put("kept", "still");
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
