/**
 * Tests whole clusters in which nodes change address, are copied or wiped, or have stale
 * configuration files.
 */
import { recoverAlone, type Addresses, type Message } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import { AddressCluster, type AddressClusterNode } from "../testing/address-cluster.ts";

const THREE = { 1: "a:1", 2: "b:1", 3: "c:1" };
const FIVE = { ...THREE, 4: "d:1", 5: "e:1" };
const MOVED = { 1: "a:2", 2: "b:2", 3: "c:2" };

function found(
  peers: Addresses,
): [
  AddressCluster,
  AddressClusterNode,
  AddressClusterNode,
  AddressClusterNode,
  AddressClusterNode,
  AddressClusterNode,
] {
  const cluster = new AddressCluster();
  const hosts = Object.keys(peers).map((id) => cluster.start(Number(id), peers));
  expect(cluster.commits(...hosts)).toBe(true);
  return [
    cluster,
    ...(hosts as [
      AddressClusterNode,
      AddressClusterNode,
      AddressClusterNode,
      AddressClusterNode,
      AddressClusterNode,
    ]),
  ];
}

function addVoter(cluster: AddressCluster, nodeId: number, address: string): AddressClusterNode {
  const host = cluster.start(nodeId, { [nodeId]: address }, { join: true });
  cluster.change({ kind: "add-learner", nodeId, address }, { kind: "promote", nodeId });
  return host;
}

const addressesAt = ({ raft }: AddressClusterNode): Addresses =>
  raft.status().configuration.addresses;

describe("the three ways to move nodes", () => {
  test("the leader changes a silent member's address when its data directory starts at a new address", () => {
    const [cluster, one, two, three] = found(THREE);
    const moved = cluster.start(2, { ...THREE, 2: "b:2" }, { directory: cluster.stop(two) });
    cluster.settle();
    expect(addressesAt(three)).toEqual({ ...THREE, 2: "b:2" });
    cluster.stop(three);
    expect(cluster.commits(one, moved)).toBe(true);
  });

  test("learners that move together with all voters find the cluster", () => {
    const [cluster, ...hosts] = found({ 1: "a:1", 2: "b:1" });
    for (const nodeId of [3, 4] as const) {
      hosts.push(cluster.start(nodeId, FIVE, { join: true }));
      cluster.change({ kind: "add-learner", nodeId, address: FIVE[nodeId] });
    }
    const peers = { ...MOVED, 4: "d:2" };
    for (const host of hosts) cluster.start(host.id, peers, { directory: cluster.stop(host) });
    cluster.settle();
    expect(addressesAt(cluster.leader)).toEqual(peers);
  });

  test("a member whose move was announced loses its vote until it runs at the new address", () => {
    const [cluster, ...hosts] = found(THREE);
    const { leader } = cluster;
    const [mover, other] = hosts.filter((host) => host !== leader) as [
      AddressClusterNode,
      AddressClusterNode,
    ];
    cluster.change({ kind: "move", nodeId: mover.id, address: "new:1" });
    expect(mover.raft.status().expectedAt).toBe("new:1");
    cluster.stop(other);
    expect(cluster.commits(leader, mover)).toBe(false);
    const peers = { ...THREE, [mover.id]: "new:1" };
    const moved = cluster.start(mover.id, peers, { directory: cluster.stop(mover) });
    expect(cluster.commits(leader, moved)).toBe(true);
  });

  test("a majority that restarts at new addresses with updated `peers` elects a leader only once every voter takes part", () => {
    const [cluster, ...hosts] = found(THREE);
    const directories = hosts.map((host) => cluster.stop(host));
    const moved = [1, 2].map((id) => cluster.start(id, MOVED, { directory: directories[id - 1]! }));
    expect(cluster.commits(...moved)).toBe(false);
    expect(moved[0]!.raft.status().awaitedVoters).toEqual([3]);
    moved.push(cluster.start(3, MOVED, { directory: directories[2]! }));
    cluster.settle();
    for (const host of moved) {
      expect(addressesAt(host)).toEqual(MOVED);
      expect(host.raft.status().namedAddresses).toBeUndefined();
    }
  });

  test("the messages of another cluster do not end the search for a mover", () => {
    const [cluster, one, two, three] = found(THREE);
    const peers = { ...MOVED, 1: THREE[1] };
    const directories = [one, two, three].map((host) => cluster.stop(host));
    const stayer = cluster.start(1, peers, { directory: directories[0]! });
    cluster.settle();
    expect(stayer.raft.addressOf(2)).toContain(MOVED[2]);
    const sender = { directoryId: 999, clusterId: 7, targetDirectoryId: 0, address: THREE[2] };
    cluster.step(stayer, {
      kind: "message",
      from: 2,
      message: { type: "timeout-now", term: 1 },
      sender,
    });
    expect(stayer.raft.addressOf(2)).toContain(MOVED[2]);
  });

  test("a voter that has returned to its old address is reported, and is elected after a forced move to an unused one", () => {
    const [cluster, one, two, three] = found(THREE);
    const force = (hosts: AddressClusterNode[], peers: Addresses) =>
      hosts.map((host) =>
        cluster.start(host.id, peers, { directory: cluster.stop(host), forcesMove: true }),
      );
    cluster.stop(two);
    const first = force([one, three], { ...THREE, 3: "c:2" });
    expect(cluster.commits(...first)).toBe(true);
    cluster.stop(first[0]!);

    const stuck = force([two, first[1]!], THREE);
    expect(cluster.commits(...stuck)).toBe(false);
    expect(stuck[0]!.raft.status().returnedVoters).toEqual([3]);

    const peers = { ...THREE, 3: "c:3" };
    const moved = force(stuck, peers);
    expect(cluster.commits(...moved)).toBe(true);
    expect(addressesAt(moved[0]!)).toEqual(peers);
  });

  test("a forced move needs only a majority, and the missing voter follows later", () => {
    const [cluster, ...hosts] = found(THREE);
    const directories = hosts.map((host) => cluster.stop(host));
    const start = (id: number, forcesMove: boolean) =>
      cluster.start(id, MOVED, { directory: directories[id - 1]!, forcesMove });
    expect(cluster.commits(start(1, true), start(2, true))).toBe(true);
    const late = start(3, false);
    cluster.settle();
    expect(addressesAt(late)).toEqual(MOVED);
  });

  test.each([
    ["three", THREE],
    ["five", FIVE],
  ])("two of %s members swap their addresses, and the log records it", (_, peers) => {
    const [cluster, ...hosts] = found(peers);
    const swapped = { ...peers, 1: peers[2], 2: peers[1] };
    const directories = hosts.map((host) => cluster.stop(host));
    const started = directories.map((directory, at) =>
      cluster.start(at + 1, swapped, { directory }),
    );
    cluster.settle();
    for (const host of started) expect(addressesAt(host)).toEqual(swapped);
  });

  test("nodes that move one at a time with updated `peers` keep the cluster available", () => {
    const [cluster, ...all] = found(THREE);
    const hosts = [...all];
    for (const [at, host] of all.entries()) {
      const directory = cluster.stop(host);
      expect(cluster.commits(...hosts.filter((other) => other !== host))).toBe(true);
      hosts[at] = cluster.start(host.id, MOVED, { directory });
      cluster.settle();
    }
    expect(addressesAt(hosts[0]!)).toEqual(MOVED);
  });

  test("in a two-node cluster, a node's new address is accepted only once the other node's `peers` has it", () => {
    const [cluster, one, two] = found({ 1: "a:1", 2: "b:1" });
    const peers = { 1: "a:1", 2: "b:2" };
    const moved = cluster.start(2, peers, { directory: cluster.stop(two) });
    expect(cluster.commits(one, moved)).toBe(false);
    expect(moved.raft.status().expectedAt).toBe("b:1");
    const edited = cluster.start(1, peers, { directory: cluster.stop(one) });
    expect(cluster.commits(edited, moved)).toBe(true);
    expect(addressesAt(edited)).toEqual(peers);
  });

  test("the only voter writes its new address to the log", () => {
    const [cluster, one] = found({ 1: "a:1" });
    const moved = cluster.start(1, { 1: "a:2" }, { directory: cluster.stop(one) });
    expect(cluster.commits(moved)).toBe(true);
    expect(addressesAt(moved)).toEqual({ 1: "a:2" });
  });

  test.each([":1", "alias:1"])(
    "nodes that call themselves %s lead once a peer has dialed them",
    (address) => {
      const cluster = new AddressCluster();
      const hosts = [1, 2, 3].map((id) => cluster.start(id, THREE, { address }));
      expect(cluster.commits(...hosts)).toBe(true);
      expect(addressesAt(hosts[0]!)).toEqual(THREE);
    },
  );
});

describe("interrupted changes", () => {
  const hasConfiguration = (message: Message) =>
    message.type === "append-entries" &&
    message.entries.some(({ kind }) => kind === "configuration");

  /** Founds three nodes, of which node 1 leads. */
  function foundThree() {
    const founded = found(THREE);
    const [cluster] = founded;
    cluster.step(cluster.leader, { kind: "transfer-leadership", to: 1 });
    return founded;
  }

  test("one mover of three voters gets no unanimous election in a joint configuration", () => {
    const [cluster, one, two, three] = foundThree();
    cluster.isDropped = (message, to) => to === 3 && hasConfiguration(message);
    const moved = cluster.start(2, { ...THREE, 2: "b:2" }, { directory: cluster.stop(two) });
    cluster.settle();
    expect(one.raft.status().configuration.votersOutgoing).toEqual([1, 3]);
    cluster.isDropped = () => false;
    const peers = { ...MOVED, 1: "a:1" };
    const restart = (hosts: AddressClusterNode[], forcesMove: boolean) =>
      hosts.map((host) =>
        cluster.start(host.id, peers, { directory: cluster.stop(host), forcesMove }),
      );
    const unforced = restart([one, moved, three], false);
    expect(cluster.commits(...unforced)).toBe(false);
    expect(cluster.commits(...restart(unforced, true))).toBe(true);
  });

  test("a move of two voters completes although its first leader could not replicate an address", () => {
    const [cluster, one, two, three] = foundThree();
    // The entry that only node 1 stores makes it the only node that can win all votes.
    cluster.partition(one);
    cluster.step(one, { kind: "propose", proposals: [{ id: 1, data: new Uint8Array(1) }] });
    const peers = { ...MOVED, 3: "c:1" };
    const restart = (host: AddressClusterNode) =>
      cluster.start(host.id, peers, { directory: cluster.stop(host) });
    const interrupted = [one, two, three].map(restart);
    cluster.isDropped = hasConfiguration;
    cluster.settle();
    cluster.isDropped = () => false;
    expect(cluster.commits(...interrupted.map(restart))).toBe(true);
    expect(addressesAt(cluster.leader)).toEqual(peers);
  });

  test.each([
    ["follow it if `peers` has its address", MOVED, true],
    ["ignore it if `peers` has another address", { ...MOVED, 1: "a:3" }, false],
  ])("voters that restart after electing a moved leader %s", (_, peers, isFollowed) => {
    const [cluster, one, two, three] = foundThree();
    // The entry that only node 1 stores makes it the only node that can win all votes.
    cluster.partition(one);
    cluster.step(one, { kind: "propose", proposals: [{ id: 1, data: new Uint8Array(1) }] });
    const restart = (host: AddressClusterNode, addresses: Addresses) =>
      cluster.start(host.id, addresses, { directory: cluster.stop(host), checkQuorum: false });
    const leader = restart(one, MOVED);
    const voters = [two, three].map((host) => restart(host, MOVED));
    cluster.isDropped = ({ type }) => type === "append-entries";
    cluster.settle();
    expect(cluster.leader).toBe(leader);
    for (const voter of voters) restart(voter, peers);
    cluster.isDropped = () => false;
    expect(cluster.commits(leader)).toBe(isFollowed);
    expect(addressesAt(leader)).toEqual(isFollowed ? MOVED : THREE);
  });

  test("a leader that moves again before it has replicated another mover's address needs a forced move", () => {
    const [cluster, one, two, three] = foundThree();
    // The entry that only node 1 stores makes it the only node that can win all votes.
    cluster.partition(one);
    cluster.step(one, { kind: "propose", proposals: [{ id: 1, data: new Uint8Array(1) }] });
    const restart = (hosts: AddressClusterNode[], peers: Addresses, forcesMove = false) =>
      hosts.map((host) =>
        cluster.start(host.id, peers, { directory: cluster.stop(host), forcesMove }),
      );
    const interrupted = restart([one, two, three], { ...MOVED, 3: "c:1" });
    cluster.isDropped = (message) =>
      hasConfiguration(message) && addressesAt(cluster.leader)[2] === "b:2";
    cluster.settle();
    expect(interrupted.map((host) => addressesAt(host)[2])).toEqual(["b:2", "b:1", "b:1"]);
    cluster.isDropped = () => false;
    // Node 1 counts only one mover. The others count two, but their logs are older.
    const peers = { 1: "a:3", 2: "b:2", 3: "c:1" };
    const unforced = restart(interrupted, peers);
    expect(cluster.commits(...unforced)).toBe(false);
    expect(cluster.commits(...restart(unforced, peers, true))).toBe(true);
    expect(addressesAt(cluster.leader)).toEqual(peers);
  });

  test("all voters move although the only electable one does not know that the cluster id is committed", () => {
    const [cluster, one, two, three] = foundThree();
    cluster.partition(one);
    cluster.step(one, { kind: "propose", proposals: [{ id: 1, data: new Uint8Array(1) }] });
    // A crash may lose the commit index.
    one.directory.hardState = { ...one.directory.hardState, commitIndex: 0 };
    const moved = [one, two, three].map((host) =>
      cluster.start(host.id, MOVED, { directory: cluster.stop(host) }),
    );
    expect(moved.map(({ raft }) => raft.senderTo(1).clusterId !== 0)).toEqual([false, true, true]);
    expect(cluster.commits(...moved)).toBe(true);
    expect(addressesAt(cluster.leader)).toEqual(MOVED);
  });

  test("a candidate whose cluster id is uncommitted discards a mover's vote with another cluster id", () => {
    const [cluster, one, two, three] = foundThree();
    const peers = { ...MOVED, 1: THREE[1] };
    const restart = (host: AddressClusterNode) =>
      cluster.start(host.id, peers, { directory: cluster.stop(host), preVote: false });
    const { clusterId } = one.raft.senderTo(2);
    one.directory.hardState = { ...one.directory.hardState, commitIndex: 0 };
    const [candidate, second, third] = [restart(one), restart(two), restart(three)];
    cluster.partition(candidate);
    cluster.settle();
    expect(candidate.raft.senderTo(2).clusterId).toBe(0);
    const { term } = candidate.raft.basicStatus();
    // The directory ids are the registered ones, so only the cluster id can disqualify a vote.
    const vote = (voter: AddressClusterNode, voterClusterId: number) =>
      cluster.step(candidate, {
        kind: "message",
        from: voter.id,
        message: { type: "request-vote-response", term, preVote: false, voteGranted: true },
        sender: { ...voter.raft.senderTo(1), clusterId: voterClusterId },
      });
    vote(second, clusterId);
    vote(third, clusterId + 1);
    expect(candidate.raft.status()).toMatchObject({ role: "candidate", awaitedVoters: [3] });
    vote(third, clusterId);
    expect(cluster.leader).toBe(candidate);
  });

  test("a mover that no peer looks for is elected once it has reached itself", () => {
    const [cluster, one, two, three] = foundThree();
    cluster.partition(one);
    const change = { kind: "remove", nodeId: 3 } as const;
    cluster.step(one, { kind: "change-configuration", id: 1, change });
    cluster.stop(three);
    const peers = { 1: "a:2", 2: "b:1" };
    const moved = cluster.start(1, peers, { directory: cluster.stop(one) });
    cluster.start(2, peers, { directory: cluster.stop(two) });
    expect(cluster.commits(moved)).toBe(false);
    moved.raft.reachedSelf?.("a:2");
    expect(cluster.commits(moved)).toBe(true);
  });
});

describe("nodes behind a proxy", () => {
  test("the leader does not log the `listen` address of a node whose proxy is down", () => {
    const [cluster, , , three] = found(THREE);
    const directory = cluster.stop(three);
    cluster.settle();
    const { raft } = cluster.start(3, THREE, { directory, address: "private:2" });
    const { leader } = cluster;
    const { term, lastIndex: lastLogIndex, lastTerm: lastLogTerm } = raft.status();
    const request = { term: term + 1, lastLogIndex, lastLogTerm, preVote: true };
    const message = { type: "request-vote", ...request, leadershipTransfer: false } as const;
    cluster.step(leader, { kind: "message", from: 3, message, sender: raft.senderTo(leader.id) });
    expect(addressesAt(leader)).toEqual(THREE);
  });

  test.each([
    ["c:1", false],
    ["clone:1", true],
  ])("a node with the entry %s that reaches itself at c:1 has unlisted: %s", (entry, unlisted) => {
    const [cluster, , , three] = found(THREE);
    const options = { directory: cluster.stop(three), address: ":2" };
    const { raft } = cluster.start(3, { ...THREE, 3: entry }, options);
    raft.reachedSelf?.("c:1");
    expect(raft.senderTo(1).unlisted).toBe(unlisted);
  });
});

describe("stale files and old data directories", () => {
  test.each([
    ["an unchanged entry", THREE],
    ["an entry that is added later", { 1: "a:1", 3: "c:1" }],
  ])("%s with a member's old address does not admit its old machine", (_, fileOfThree) => {
    const [cluster, one, two, first] = found(THREE);
    const three = cluster.start(3, fileOfThree, { directory: cluster.stop(first) });
    const leftBehind = cluster.stop(two);
    const moved = cluster.start(2, { ...THREE, 2: "b:2" }, { directory: { ...leftBehind } });
    cluster.settle();
    const edited = cluster.start(3, { ...THREE, 4: "d:1" }, { directory: cluster.stop(three) });
    cluster.settle();
    cluster.step(cluster.leader, { kind: "transfer-leadership", to: 3 });
    expect(cluster.leader).toBe(edited);

    const oldMachine = cluster.start(2, THREE, { directory: leftBehind });
    cluster.partition(edited, oldMachine);
    expect(cluster.commits(edited, oldMachine)).toBe(false);
    expect(cluster.commits(one, moved)).toBe(true);
    expect(edited.raft.addressOf(2)).toBe("b:2");
  });

  test("an updated file does not let a node that missed a move form a quorum with the outdated copy", () => {
    const [cluster, , two, three] = found(THREE);
    const [backup, directory] = [cluster.copy(two), cluster.stop(three)];
    cluster.settle();
    addVoter(cluster, 4, "d:1");
    addVoter(cluster, 5, "e:1");
    cluster.stop(two);
    cluster.settle();
    cluster.change({ kind: "move", nodeId: 2, address: "b:2" });
    const peers = { ...THREE, 2: "b:2" };
    const side = [
      cluster.start(2, peers, { directory: backup }),
      cluster.start(3, peers, { directory }),
    ];
    cluster.partition(...side);
    expect(cluster.commits(...side)).toBe(false);
  });

  test("a candidate whose own entry is stale does not count as a second mover", () => {
    const [cluster, ...hosts] = found(THREE);
    const peers = { ...THREE, 2: "b:2" };
    const [one] = hosts.map((host) => {
      const file: Addresses = host.id === 1 ? { ...peers, 1: "stale:1" } : peers;
      const options = { address: file[host.id]!, configuredAddresses: file };
      return cluster.start(host.id, peers, { ...options, directory: cluster.stop(host) });
    });
    // Node 1 campaigns before a peer's request shows that it is still at its logged address.
    for (let tick = 0; tick < 100; tick += 1) cluster.step(one!, { kind: "tick" });
    expect(addressesAt(one!)).toEqual(THREE);
    cluster.settle();
    expect(addressesAt(one!)).toEqual(peers);
  });

  test("a stale file does not elect a node with the old machines of all other voters", () => {
    const [cluster, one, two, three] = found(THREE);
    const leftBehind = [one, two].map((host) => {
      const directory = cluster.stop(host);
      cluster.start(
        host.id,
        { ...THREE, [host.id]: `new:${host.id}` },
        { directory: { ...directory } },
      );
      cluster.settle();
      return directory;
    });
    const side = [...leftBehind, cluster.stop(three)].map((directory, at) =>
      cluster.start(at + 1, THREE, { directory }),
    );
    cluster.partition(...side);
    expect(cluster.commits(...side)).toBe(false);
  });

  test("a copied data directory cannot be elected by a node that missed the addition of the original member", () => {
    const [cluster, one, two, three] = found(THREE);
    const directoryOfThree = cluster.stop(three);
    cluster.settle();
    const four = addVoter(cluster, 4, "d:1");
    cluster.change({ kind: "remove", nodeId: 1 });
    cluster.stop(one);
    const directory = cluster.copy(four);
    expect(cluster.commits(two, four)).toBe(true);

    const copy = cluster.start(4, { 4: "copy:1" }, { directory, join: true });
    const lagging = cluster.start(3, THREE, { directory: directoryOfThree });
    cluster.partition(copy, lagging);
    expect(cluster.commits(copy, lagging)).toBe(false);
  });

  test("a member without its own entry in `peers`, which no peer dials, leads once it has reached itself", () => {
    const [cluster, one, two, three] = found(THREE);
    const directory = cluster.stop(three);
    cluster.settle();
    const four = addVoter(cluster, 4, "d:1");
    cluster.change({ kind: "remove", nodeId: 1 });
    for (const host of [one, two]) cluster.stop(host);
    cluster.start(3, THREE, { directory });
    const options = { directory: cluster.stop(four), address: ":1", configuredAddresses: THREE };
    const restarted = cluster.start(4, FIVE, options);
    restarted.raft.reachedSelf?.("other:1");
    expect(cluster.commits(restarted)).toBe(false);
    restarted.raft.reachedSelf?.("d:1");
    expect(cluster.commits(restarted)).toBe(true);
  });

  test("a data directory that was copied before the first configuration entry cannot become the leader", () => {
    const cluster = new AddressCluster();
    // A leader without a directory id appends no configuration, as in a log of 0.1.0.
    const [one, two] = [1, 2].map((id) => cluster.start(id, THREE, { directoryId: 0 })) as [
      AddressClusterNode,
      AddressClusterNode,
    ];
    expect(cluster.commits(one, two)).toBe(true);
    expect(two.raft.status().configurationIndex).toBe(0);
    const directory = cluster.copy(two);
    expect(cluster.commits(one, two)).toBe(true);
    const side = [
      cluster.start(2, { ...THREE, 2: "copy:1" }, { directory }),
      cluster.start(3, THREE),
    ];
    cluster.partition(...side);
    expect(cluster.commits(...side)).toBe(false);
  });

  test("a copied data directory does not displace a member that still responds", () => {
    const [cluster, one, two] = found(THREE);
    const copy = cluster.start(2, { ...THREE, 2: "copy:1" }, { directory: cluster.copy(two) });
    cluster.settle();
    expect(addressesAt(one)).toEqual(THREE);
    expect(copy.raft.status().expectedAt).toBe("b:1");
  });

  test("a voter that missed the address changes of the other two voters still elects one of them", () => {
    const [cluster, one, two, three, four, five] = found(FIVE);
    const directoryOfThree = cluster.stop(three);
    const moved = [four, five].map((host) => {
      const directory = cluster.stop(host);
      const started = cluster.start(
        host.id,
        { ...FIVE, [host.id]: `new:${host.id}` },
        { directory },
      );
      cluster.settle();
      return started;
    });
    cluster.stop(one);
    cluster.stop(two);
    const lagging = cluster.start(3, FIVE, { directory: directoryOfThree });
    expect(cluster.commits(lagging, ...moved)).toBe(true);
    expect(addressesAt(lagging)).toEqual({ ...THREE, 4: "new:4", 5: "new:5" });
  });
});

describe("lost data directories", () => {
  test("directories are registered while a founder has not started", () => {
    const cluster = new AddressCluster();
    for (const id of [1, 2]) cluster.start(id, THREE);
    cluster.settle();
    const registered = () =>
      Object.keys(cluster.leader.raft.status().configuration.identities?.directories ?? {});
    expect(registered()).toEqual(["1", "2"]);
    addVoter(cluster, 4, "d:1");
    expect(registered()).toEqual(["1", "2", "4"]);
  });

  test("initial members that restart with wiped data directories and `join` do not form a second cluster", () => {
    const [cluster, one, two, three] = found(THREE);
    const others = [three, addVoter(cluster, 4, "d:1"), addVoter(cluster, 5, "e:1")];
    // An initial member keeps working with `join`, because its log has the membership.
    const restarted = cluster.start(1, THREE, { directory: cluster.stop(one), join: true });
    cluster.settle();
    expect(restarted.raft.status().configuration.voters).toEqual([1, 2, 3, 4, 5]);
    for (const host of [restarted, two]) cluster.stop(host);
    const wiped = [1, 2].map((id) => cluster.start(id, THREE, { join: true }));
    cluster.partition(...wiped);
    expect(cluster.commits(...wiped)).toBe(false);
    expect(cluster.commits(...others)).toBe(true);
  });

  test.each([true, false])(
    "a joining node with bootstrap: %s elects a founder only if the key allows it",
    (bootstrap) => {
      const cluster = new AddressCluster();
      const hosts = [cluster.start(1, THREE), cluster.start(2, THREE, { join: true, bootstrap })];
      expect(cluster.commits(...hosts)).toBe(bootstrap);
    },
  );

  test("a member ignores new nodes that list it as a founder of their own cluster", () => {
    const [cluster, one, two, three] = found(THREE);
    const before = one.raft.entries(1, 9);
    const { term } = one.raft.status();
    const peers = { 1: "a:1", 4: "d:1", 5: "e:1" };
    const founders = [4, 5].map((id) => cluster.start(id, peers));
    expect(cluster.commits(...founders)).toBe(true);
    expect([one.raft.status().term, one.raft.entries(1, 9)]).toEqual([term, before]);
    expect(cluster.commits(one, two, three)).toBe(true);
  });

  test("a recovered node adds a member that replays the old cluster's log entry by entry", () => {
    const [cluster, ...hosts] = found(THREE);
    const { configuration } = hosts[2].raft.status();
    const directory = hosts.map((host) => cluster.stop(host))[2]!;
    const survivor = { id: 3, address: "c:1", directoryId: directory.directoryId, clusterId: 7 };
    const write = recoverAlone({ ...directory, snapshot: null }, configuration, survivor);
    directory.hardState = write.hardState;
    directory.entries = [...directory.entries, ...write.entries];
    const recovered = cluster.start(3, THREE, { directory });
    cluster.settle();
    const four = addVoter(cluster, 4, "a:1");
    expect(four.raft.status().configuration.voters).toEqual([3, 4]);
    expect(cluster.commits(recovered, four)).toBe(true);
  });
});

test.each(["leader", "follower"])(
  "a directly added voter completes a majority if the %s is lost before that voter first starts",
  (role) => {
    const [cluster, ...hosts] = found({ 1: "a:1", 2: "b:1" });
    cluster.change({ kind: "replace", voters: [1, 2, 3], learners: [], addresses: THREE });
    const lost = hosts.find((host) => (host === cluster.leader) === (role === "leader"))!;
    cluster.stop(lost);
    cluster.settle();
    const added = cluster.start(3, THREE, { join: true });
    expect(cluster.commits(added, ...hosts.filter((host) => host !== lost))).toBe(true);
  },
);
