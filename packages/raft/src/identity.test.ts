/** Tests of directory and cluster ids (identity.ts). */
import { describe, expect, test } from "vitest";
import {
  acknowledge,
  configurationEntry,
  directories,
  registeredConfiguration,
  member,
  receive,
} from "../test/directories.ts";
import { Driver, optionsFor, recovered, voters } from "../test/driver.ts";
import { decodeConfiguration, encodeConfiguration } from "./index.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

describe("registering directory ids", () => {
  function leader(): Driver {
    return new Driver(optionsFor(1, { directoryId: 101 })).lead(2);
  }

  test("the leader registers all directory ids in one entry once every member has reported its own", () => {
    const node = leader();
    acknowledge(node, 2, 1);
    expect(node.raft.status().configuration.identities).toBeUndefined();
    acknowledge(node, 3, 1);
    expect(node.raft.status().configuration).toEqual(registeredConfiguration);
    acknowledge(node, 2, 2);
    acknowledge(node, 3, 2);
    expect(node.raft.status().lastIndex).toBe(2);
  });

  test("the leader does not register a directory id from a pre-vote, whose sender may have an empty disk", () => {
    const node = leader();
    acknowledge(node, 2, 1);
    receive(node, 3, requestVote(1, [0, 0], { preVote: true }), {});
    expect(node.raft.status().configuration.identities).toBeUndefined();
    acknowledge(node, 3, 1, { directoryId: 999 });
    expect(node.raft.status().configuration.identities?.directories[3]).toBe(999);
  });

  test("the leader registers no directory ids while a member runs a version without them", () => {
    const node = leader();
    acknowledge(node, 2, 1);
    node.acknowledge(3, 1);
    expect(node.raft.status().lastIndex).toBe(1);
  });

  test("the leader registers a new member's directory id when it promotes the member", () => {
    const node = leader();
    for (const from of [2, 3]) acknowledge(node, from, 1);
    for (const from of [2, 3]) acknowledge(node, from, 2);
    const change = { kind: "add-learner", nodeId: 4, address: "four:1" } as const;
    node.step({ kind: "change-configuration", id: 1, change });
    expect(node.raft.status().configuration.identities).toEqual(registeredConfiguration.identities);
    for (const from of [2, 3, 4]) acknowledge(node, from, 3);
    node.step({ kind: "change-configuration", id: 2, change: { kind: "promote", nodeId: 4 } });
    const { identities } = node.raft.status().configuration;
    expect(identities).toEqual({ clusterId: 101, directories: { ...directories, 4: 104 } });
  });
});

describe("a node with a mismatched directory id", () => {
  test("a candidate ignores a vote from a member with an unexpected data directory id", () => {
    const node = member(3);
    node.step({ kind: "campaign" });
    receive(node, 2, vote(2, true), { directoryId: 999 });
    expect(node.raft.status().role).toBe("candidate");
    receive(node, 2, vote(2, true), {});
    expect(node.raft.status().role).toBe("leader");
  });

  test("a leader ignores an acknowledgment from a member with an unexpected data directory id", () => {
    const node = member(1);
    node.step({ kind: "campaign" });
    receive(node, 3, vote(2, true), {});
    acknowledge(node, 2, 4, { directoryId: 999 });
    expect(node.raft.status().commitIndex).toBe(2);
    acknowledge(node, 2, 4);
    expect(node.raft.status().commitIndex).toBe(4);
  });

  test("a candidate ignores a vote without a directory id from a registered member", () => {
    const node = member(3);
    node.step({ kind: "campaign" });
    node.receive(2, vote(2, true));
    expect(node.raft.status().role).toBe("candidate");
  });

  test("a node stops voting and campaigning once a peer expects it to have another data directory id", () => {
    const node = new Driver(optionsFor(2, { directoryId: 999 }));
    receive(node, 3, requestVote(2, [3, 1]), { targetDirectoryId: 102, clusterId: 101 });
    expect(node.raft.status()).toMatchObject({ exclusion: "forgotten", term: 0 });
    receive(node, 1, requestVote(2, [3, 1]), {});
    node.tick(100);
    expect(node.sent()).toEqual([]);
    expect(node.raft.basicStatus().role).toBe("follower");
  });

  test("a node whose own log confirms its directory id ignores a reported mismatch", () => {
    const node = member(2);
    receive(node, 3, requestVote(2, [3, 1]), { targetDirectoryId: 888 });
    expect(node.raft.status().exclusion).toBeUndefined();
  });
});

describe("a node that founded its own cluster", () => {
  function founder(): Driver {
    const options = optionsFor(4, { directoryId: 104, initialConfiguration: voters(4) });
    return new Driver(options).lead();
  }
  const heartbeat = append(9, [7, 8]);

  test("a single-node leader steps down when another cluster lists it as a member", () => {
    const node = founder();
    expect(node.raft.status().configuration.identities).toMatchObject({ clusterId: 104 });
    receive(node, 1, heartbeat, { clusterId: 101 });
    expect(node.raft.status()).toMatchObject({ role: "follower", exclusion: "elsewhere" });
  });

  test("a node keeps its cluster id after all other members are removed", () => {
    const node = member(2);
    const identities = { clusterId: 101, directories: { 2: 102 } };
    const alone = configurationEntry(4, 1, { ...voters(2), identities });
    receive(node, 1, append(1, [3, 1], [alone], { leaderCommit: 3 }), { clusterId: 101 });
    const restarted = new Driver(
      optionsFor(2, { directoryId: 102, recovered: recovered(1, node.raft.entries(1, 4)) }),
    );
    expect(restarted.raft.senderTo(1)).toMatchObject({ clusterId: 101 });
  });

  test("a single-node leader ignores appends from a leader that has no cluster id yet", () => {
    const node = founder();
    receive(node, 1, heartbeat, { clusterId: 0 });
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 1 });
  });

  test("a member ignores vote requests from a different cluster", () => {
    const node = member(1);
    receive(node, 4, requestVote(9, [9, 8]), { clusterId: 104 });
    expect(node.raft.status()).toMatchObject({ term: 1, strangers: [4] });
    receive(node, 3, requestVote(9, [9, 8]), { clusterId: 101 });
    expect(node.raft.basicStatus().term).toBe(9);
  });
});

test("a configuration with identities round-trips, and one without keeps the version 1 encoding", () => {
  expect(decodeConfiguration(encodeConfiguration(registeredConfiguration))).toEqual(
    registeredConfiguration,
  );
  expect([...encodeConfiguration(voters(1, 2, 3))]).toEqual([1, 3, 1, 2, 3, 0, 0, 0]);
  const cut = encodeConfiguration(registeredConfiguration).slice(0, 6);
  expect(decodeConfiguration(cut)).toBeNull();
});
