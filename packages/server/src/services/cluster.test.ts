/** Tests membership changes through etcd's Cluster service and through MembershipService. */
import { Metadata } from "@grpc/grpc-js";
import { Cluster } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { MembershipService } from "@raftarium/protocol/machine";
import { expect, test } from "vitest";
import { rejectionOf, serveScriptedNode, servePair } from "../testing/scripted-node.ts";

test("MemberList returns every member with its name and URLs", async () => {
  await using node = await serveScriptedNode(2);
  const { members } = await callUnary(node.client, Cluster.method.memberList, {});
  expect(members.map(({ ID, isLearner }) => [ID, isLearner])).toEqual([
    [1n, false],
    [2n, false],
    [3n, false],
  ]);
  expect(members[1]).toMatchObject({
    name: "node-2",
    peerURLs: [`http://${node.address}`],
    clientURLs: [`http://${node.address}`],
  });
});

test("MemberList returns advertised client URLs, and no name or URL for an unstarted member", async () => {
  const published: Record<number, readonly string[]> = { 2: ["http://two.example"], 3: [] };
  await using node = await serveScriptedNode(2, { clientUrlsOf: (id) => published[id] ?? null });
  node.learners = [4, 5];
  for (const id of [1, 2, 3, 4, 5]) node.addresses[id] = `10.0.0.${id}:7101`;
  const identities = { clusterId: 1, directories: { 1: 7 } };
  const configuration = { ...node.api.configuration(), identities };
  node.api.configuration = () => configuration;
  published[5] = [];
  const { members } = await callUnary(node.client, Cluster.method.memberList, {});
  expect(members.map(({ name, clientURLs }) => [name, ...clientURLs])).toEqual([
    ["node-1", "http://10.0.0.1:7101"],
    ["node-2", "http://two.example"],
    ["node-3", "http://10.0.0.3:7101"],
    [""],
    ["node-5", "http://10.0.0.5:7101"],
  ]);
});

test("a linearizable MemberList omits an addition that is not committed", async () => {
  await using node = await serveScriptedNode(2);
  const committed = node.api.configuration();
  const active = { ...committed, learners: [4] };
  node.api.configuration = (which) => (which === "committed" ? committed : active);
  const list = (linearizable: boolean) =>
    callUnary(node.client, Cluster.method.memberList, { linearizable });
  expect((await list(false)).members).toHaveLength(4);
  expect((await list(true)).members).toHaveLength(3);
});

test("an invalid membership change is rejected with etcd's error", async () => {
  await using node = await serveScriptedNode(2);
  const add = (url: string) =>
    callUnary(node.client, Cluster.method.memberAdd, { peerURLs: [url], isLearner: true });
  const invalid = "INVALID_ARGUMENT, failed: etcdserver: given member URLs are invalid";
  const nonsense = ["nonsense", "http://127.0.0.1:99999", "http://%zz:7101", "http://a@b:7101"];
  const long = `http://${"a.".repeat(200)}b:7101`;
  for (const url of [...nonsense, "http://[1::2::3]:7101", "http://300.1.1.1:7101", long]) {
    expect(await rejectionOf(add(url)), url).toBe(invalid);
  }
  expect(await rejectionOf(add(`http://${node.address}`))).toBe(
    "FAILED_PRECONDITION, failed: etcdserver: Peer URLs already exists",
  );
  const remove = callUnary(node.client, Cluster.method.memberRemove, { ID: 9n });
  expect(await rejectionOf(remove)).toBe("NOT_FOUND, failed: etcdserver: member not found");
  const promote = callUnary(node.client, Cluster.method.memberPromote, { ID: 1n });
  expect(await rejectionOf(promote)).toBe(
    "FAILED_PRECONDITION, failed: etcdserver: can only promote a learner member",
  );
});

test("a membership change is rejected if a majority of the new voters would not be running", async () => {
  await using node = await serveScriptedNode(2);
  const changes: string[] = [];
  node.onChange = ({ kind }) => changes.push(kind);
  const add = (isLearner: boolean) =>
    callUnary(node.client, Cluster.method.memberAdd, {
      peerURLs: ["http://127.0.0.1:1"],
      isLearner,
    });
  const remove = (ID: bigint) => callUnary(node.client, Cluster.method.memberRemove, { ID });
  node.active = [3];
  const text = "etcdserver: re-configuration failed due to not enough started members";
  expect(await rejectionOf(add(false))).toBe(
    `FAILED_PRECONDITION, failed: ${text}; the leader would reach 2 of the 4 voters; start them, or add the new one as a learner and promote it once it runs`,
  );
  expect(await rejectionOf(remove(3n))).toBe(
    `FAILED_PRECONDITION, failed: ${text}; the leader would reach 1 of the 2 voters; first restart the members that are down, or heal the network`,
  );
  expect(changes).toEqual([]);
  // Adding a learner does not affect the quorum, and an inactive voter can always be removed.
  await add(true);
  await remove(1n);
  node.active = [1, 3];
  await add(false);
  await remove(3n);
  expect(changes).toEqual(["add-learner", "remove", "replace", "remove"]);
});

test("a follower leaves it to the leader whether a member exists and which voters are active", async () => {
  await using pair = await servePair();
  const { follower, leader } = pair;
  const changes: unknown[] = [];
  leader.onChange = (change) => changes.push(change);
  leader.learners = [4];
  follower.active = [];
  await callUnary(follower.client, Cluster.method.memberRemove, { ID: 4n });
  expect(changes).toEqual([{ kind: "remove", nodeId: 4 }]);
});

test("SetVoters makes exactly the given members voters, and the others learners", async () => {
  await using node = await serveScriptedNode(2);
  node.learners = [4];
  const changes: unknown[] = [];
  node.onChange = (change) => changes.push(change);
  const set = (...nodeIds: bigint[]) =>
    callUnary(node.client, MembershipService.method.setVoters, { nodeIds });
  expect(await rejectionOf(set())).toBe(
    "INVALID_ARGUMENT, failed: cannot set the voters: expected at least one member, got none",
  );
  expect(await rejectionOf(set(2n, 9n))).toContain("etcdserver: member not found");
  // An inactive learner does not count as a running voter.
  expect(await rejectionOf(set(2n, 4n))).toContain("the leader would reach 1 of the 2 voters");
  node.active = [1, 3, 4];
  await set(2n, 4n, 4n);
  expect(changes).toEqual([
    { kind: "replace", voters: [2, 4], learners: [1, 3], addresses: node.addresses },
  ]);
  node.behind = 1001;
  expect(await rejectionOf(set(2n, 4n))).toContain("in sync with leader");
  // A member that is already a voter may lag, because the others can commit without it.
  await set(1n, 2n, 3n);
  expect(changes).toHaveLength(2);
});

test("a membership change that the core rejects fails with a specific error", async () => {
  await using node = await serveScriptedNode(2);
  node.learners = [4];
  const promote = callUnary(node.client, Cluster.method.memberPromote, { ID: 4n });
  expect(await rejectionOf(promote)).toBe(
    "FAILED_PRECONDITION, failed: etcdserver: can only promote a learner member which is in sync with leader",
  );
  const remove = callUnary(node.client, Cluster.method.memberRemove, { ID: 3n });
  expect(await rejectionOf(remove)).toBe(
    "FAILED_PRECONDITION, failed: etcdserver: re-configuration failed due to not enough started members; node 3 is the only voter; add another first",
  );
});

test("MemberAdd assigns an id that was never used, or the requested id", async () => {
  await using node = await serveScriptedNode(2);
  const added: unknown[] = [];
  node.onChange = (change) => added.push(change);
  node.addresses[9] = "";
  const add = (isLearner: boolean, id?: string) => {
    const metadata = new Metadata();
    if (id !== undefined) metadata.set("raftarium-member-id", id);
    const request = { peerURLs: ["http://127.0.0.1:1"], isLearner };
    return callUnary(node.client, Cluster.method.memberAdd, request, { metadata });
  };
  expect((await add(true)).member?.ID).toBe(10n);
  expect((await add(true, "12")).member?.ID).toBe(12n);
  await add(false, "12");
  expect(added).toEqual([
    { kind: "add-learner", nodeId: 10, address: "127.0.0.1:1" },
    { kind: "add-learner", nodeId: 12, address: "127.0.0.1:1" },
    {
      kind: "replace",
      voters: [1, 2, 3, 12],
      learners: [],
      addresses: { 2: node.address, 9: "", 12: "127.0.0.1:1" },
    },
  ]);
  expect(await rejectionOf(add(true, "3"))).toBe(
    "FAILED_PRECONDITION, failed: etcdserver: member ID already exist",
  );
  expect(await rejectionOf(add(true, "7"))).toBe(
    "FAILED_PRECONDITION, failed: raftarium: a removed node may have had this id; expected an unused id, such as 10",
  );
  expect(await rejectionOf(add(true, "-3"))).toMatch(/^INVALID_ARGUMENT/);
});

test("a new member gets a skipped id once the largest possible id was used", async () => {
  await using node = await serveScriptedNode(2);
  node.onChange = () => {};
  Object.assign(node.addresses, { 5: "", [Number.MAX_SAFE_INTEGER]: "" });
  const request = { peerURLs: ["http://127.0.0.1:1"], isLearner: true };
  const { member } = await callUnary(node.client, Cluster.method.memberAdd, request);
  expect(member?.ID).toBe(6n);
});

test("a member can have several peer URLs, which are sorted and must be unique in the cluster", async () => {
  await using node = await serveScriptedNode(2);
  const changes: unknown[] = [];
  node.onChange = (change) => changes.push(change);
  node.addresses[3] = "10.0.0.3:7101";
  const peerURLs = ["http://10.1.0.3:7101", "http://10.0.0.3:7101"];
  const update = (ID: bigint, urls: string[]) =>
    callUnary(node.client, Cluster.method.memberUpdate, { ID, peerURLs: urls });
  // The updated member keeps its old address among the new ones, so it still counts toward the
  // quorum.
  node.active = [3];
  await update(3n, peerURLs);
  const address = "10.0.0.3:7101,10.1.0.3:7101";
  expect(changes).toEqual([{ kind: "move", nodeId: 3, address }]);
  node.addresses[3] = address;
  const { members } = await callUnary(node.client, Cluster.method.memberList, {});
  expect(members.find(({ ID }) => ID === 3n)?.peerURLs).toEqual(peerURLs.toReversed());
  const add = (urls: string[]) =>
    rejectionOf(
      callUnary(node.client, Cluster.method.memberAdd, { peerURLs: urls, isLearner: true }),
    );
  const taken = await add(["http://10.2.0.9:7101", "http://10.1.0.3:7101"]);
  expect(taken).toContain("etcdserver: Peer URLs already exists");
  const invalid = await add(["http://10.2.0.9:7101", "nowhere"]);
  expect(invalid).toContain("etcdserver: given member URLs are invalid");
  const many = Array.from({ length: 17 }, (_, at) => `http://10.2.0.${at}:7101`);
  expect(await add(many)).toBe(invalid);
});

test("MemberUpdate moves a voter only if the other voters form a majority without it", async () => {
  await using node = await serveScriptedNode(2);
  const changes: unknown[] = [];
  node.onChange = (change) => changes.push(change);
  const peerURLs = ["http://127.0.0.1:7199"];
  const move = () => callUnary(node.client, Cluster.method.memberUpdate, { ID: 3n, peerURLs });
  expect((await move()).members).toHaveLength(3);
  expect(changes).toEqual([{ kind: "move", nodeId: 3, address: "127.0.0.1:7199" }]);
  node.active = [3];
  expect(await rejectionOf(move())).toMatch(
    /^FAILED_PRECONDITION.*the leader would reach 1 of the 3 voters; correct its address in the configuration files/,
  );
  expect(changes).toHaveLength(1);
});
