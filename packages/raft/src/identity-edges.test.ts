/** Edge cases of directory and cluster ids (identity.ts). */
import { expect, test } from "vitest";
import {
  acknowledge,
  configurationEntry,
  directories,
  registeredConfiguration,
  member,
  receive,
} from "../test/directories.ts";
import {
  Driver,
  command,
  only,
  optionsFor,
  recovered,
  observations,
  voters,
} from "../test/driver.ts";
import { loggedDirectory } from "./index.ts";
import type { Configuration, Message, SnapshotMetadata } from "./index.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

test("loggedDirectory uses the last configuration in the log, or else the snapshot's", () => {
  const moved = {
    ...registeredConfiguration,
    identities: { clusterId: 101, directories: { 1: 101, 2: 777 } },
  };
  const log = [
    configurationEntry(1, 1, registeredConfiguration),
    configurationEntry(2, 1, moved),
    command(3, 1),
  ];
  const at = { index: 1, term: 1, configurationIndex: 1 };
  const snapshot: SnapshotMetadata = { ...at, configuration: registeredConfiguration };
  expect(loggedDirectory(recovered(1, log, { snapshot }), 2)).toBe(777);
  expect(loggedDirectory(recovered(1, log), 3)).toBeUndefined();
  expect(loggedDirectory(recovered(1, [command(2, 1)], { snapshot }), 2)).toBe(102);
  expect(loggedDirectory(recovered(1, [command(1, 1)]), 2)).toBeUndefined();
  const unnamed = [configurationEntry(1, 1, voters(1, 2, 3))];
  expect(loggedDirectory(recovered(1, unnamed), 2)).toBeUndefined();
});

test("the status lists a peer in `strangers` only while the peer sends a mismatched directory id", () => {
  const node = member(1);
  const request = requestVote(2, [1, 1]);
  receive(node, 2, request, {});
  expect(node.raft.status().strangers).toBeUndefined();
  for (const from of [2, 3]) receive(node, from, request, { directoryId: 999 });
  expect(node.raft.status().strangers).toEqual([2, 3]);
  receive(node, 2, request, {});
  expect(node.raft.status().strangers).toEqual([3]);
});

test("a leader checks the directory id of a member whose removal is not committed yet", () => {
  const remaining = {
    ...voters(1, 2),
    identities: { clusterId: 101, directories: { 1: 101, 2: 102 } },
  };
  const log = [
    configurationEntry(1, 1, registeredConfiguration),
    configurationEntry(2, 1, remaining),
  ];
  const node = member(1, { recovered: recovered(1, log, { commitIndex: 1 }) });
  node.step({ kind: "campaign" });
  receive(node, 2, vote(2, true), {});
  expect(node.raft.senderTo(3).targetDirectoryId).toBe(103);
  acknowledge(node, 3, 3, { directoryId: 999 });
  expect(node.raft.status().strangers).toEqual([3]);
  expect(node.raft.status().progress.find(({ nodeId }) => nodeId === 3)?.matchIndex).toBe(0);
  receive(node, 3, { ...vote(2, false), removed: true }, { directoryId: 999 });
  expect(node.raft.status().exclusion).toBeUndefined();
});

test("a node handles a message that is addressed to its own directory id", () => {
  const node = member(2);
  receive(node, 3, requestVote(5, [9, 9]), { targetDirectoryId: 102, clusterId: 101 });
  expect(node.raft.basicStatus()).toMatchObject({ term: 5, votedFor: 3 });
});

test("a node without a leader learns the term of an unregistered member that cannot win, and of no other founder", () => {
  const identities = { clusterId: 101, directories: { 1: 101, 2: 102 } };
  const log = [configurationEntry(1, 1, { ...voters(1, 2, 3), identities })];
  const node = member(1, { recovered: recovered(1, log, { commitIndex: 1 }) });
  receive(node, 3, requestVote(5, [9, 4]), {});
  receive(node, 4, requestVote(5, [0, 0]), {});
  expect(node.raft.status().term).toBe(1);
  receive(node, 3, requestVote(5, [0, 0]), {});
  expect(node.raft.status()).toMatchObject({ term: 5, votedFor: null });
  receive(node, 2, append(5, [1, 1], []), { clusterId: 101 });
  receive(node, 3, requestVote(6, [0, 0]), {});
  expect(node.raft.status()).toMatchObject({ term: 5, leaderId: 2 });
});

test("a follower accepts any leader before directory ids are registered", () => {
  const node = new Driver(optionsFor(2, { directoryId: 102 }));
  receive(node, 1, append(1, [0, 0], [command(1, 1)]), {});
  expect(node.raft.basicStatus().leaderId).toBe(1);
});

test("a leader handles a vote request from a peer that has not acknowledged anything yet", () => {
  const node = new Driver(optionsFor(1, { directoryId: 101 })).lead(2);
  receive(node, 2, requestVote(7, [9, 9]), {});
  expect(node.raft.basicStatus()).toMatchObject({ role: "follower", term: 7 });
});

test("until a peer's directory id is registered, the leader trusts the first id that acknowledges an append", () => {
  const node = new Driver(optionsFor(1, { directoryId: 101 })).lead(2);
  acknowledge(node, 2, 0);
  acknowledge(node, 2, 1, { directoryId: 999 });
  expect(node.raft.status().commitIndex).toBe(0);
  acknowledge(node, 2, 1);
  expect(node.raft.status().commitIndex).toBe(1);
});

test("a voter added without a directory id is registered after its first acknowledgment", () => {
  const node = new Driver(optionsFor(1, { directoryId: 101 })).lead(2);
  for (const index of [1, 2]) for (const from of [2, 3]) acknowledge(node, from, index);
  // The learner's directory id is unknown, but the leader registers the other ids without waiting
  // for it.
  const addresses = { 4: "four:1", 5: "five:1" };
  const change = { kind: "replace", voters: [1, 2, 3, 4], learners: [5], addresses } as const;
  node.step({ kind: "change-configuration", id: 1, change });
  for (const index of [3, 4]) for (const from of [2, 3]) acknowledge(node, from, index);
  const { lastIndex, configuration } = node.raft.status();
  expect(configuration.voters).toEqual([1, 2, 3, 4]);
  expect(configuration.identities).toEqual(registeredConfiguration.identities);
  acknowledge(node, 4, lastIndex);
  const registered = node.raft.status();
  expect(registered.lastIndex).toBe(lastIndex + 1);
  const all = { clusterId: 101, directories: { ...directories, 4: 104 } };
  expect(registered.configuration.identities).toEqual(all);
});

test("senderTo returns the same object until the sender metadata changes", () => {
  const node = new Driver(optionsFor(1, { directoryId: 101 })).lead(2);
  const before = node.raft.senderTo(2);
  expect(before).toEqual({ directoryId: 101, clusterId: 0, targetDirectoryId: 0 });
  expect(node.raft.senderTo(2)).toBe(before);
  for (const from of [2, 3]) acknowledge(node, from, 1);
  expect(node.raft.senderTo(2)).toEqual({ ...before, targetDirectoryId: 102 });
  for (const from of [2, 3]) acknowledge(node, from, 2);
  const after = { directoryId: 101, clusterId: 101, targetDirectoryId: 102 };
  expect(node.raft.senderTo(2)).toEqual(after);
  expect(node.raft.senderTo(2)).toBe(node.raft.senderTo(2));
});

test("a restarted node knows its cluster id while a membership change is uncommitted", () => {
  const change = configurationEntry(4, 1, { ...registeredConfiguration, learners: [4] });
  const entries = [
    command(1, 1),
    configurationEntry(2, 1, registeredConfiguration),
    command(3, 1),
    change,
  ];
  const node = member(2, { recovered: recovered(1, entries, { commitIndex: 3 }) });
  expect(node.raft.senderTo(1).clusterId).toBe(101);
  receive(node, 7, requestVote(9, [9, 9]), { clusterId: 104 });
  expect(node.raft.basicStatus().term).toBe(1);
});

test("a node uses its directory id as the cluster id only if it is the sole member and its log is not empty", () => {
  const clusterIdIn = (configuration: Configuration, entries = [command(1, 1)]): number => {
    const options = { directoryId: 101, initialConfiguration: configuration };
    const node = new Driver(optionsFor(1, { ...options, recovered: recovered(1, entries) }));
    return node.raft.senderTo(9).clusterId;
  };
  expect(clusterIdIn(voters(1))).toBe(101);
  expect(clusterIdIn(voters(1), [])).toBe(0);
  expect(clusterIdIn(voters(2))).toBe(0);
  expect(clusterIdIn({ ...voters(1), learners: [2] })).toBe(0);
  expect(clusterIdIn({ ...voters(1), votersOutgoing: [2] })).toBe(0);
  expect(clusterIdIn({ ...voters(1), votersOutgoing: [2], learners: [3] })).toBe(0);
});

test("an excluded node reports the reason in an effect and an observation", () => {
  const node = new Driver(optionsFor(2, { directoryId: 999, observing: true }));
  node.step({ kind: "campaign" });
  const effects = receive(node, 3, requestVote(2, [3, 1]), { targetDirectoryId: 102 });
  const why = { kind: "excluded", exclusion: "forgotten" };
  expect(only(effects, "excluded")).toEqual([why]);
  expect(observations(effects, "role-changed")).toMatchObject([{ role: "follower", why }]);
});

/** The state of each node of a cluster that was restored from a backup. */
const restored: SnapshotMetadata = {
  index: 1,
  term: 1000,
  configurationIndex: 1,
  configuration: { ...voters(1, 2, 3), identities: { clusterId: 555, directories: {} } },
};

test("a node that knows its cluster id is not excluded by a sender that lacks the id", () => {
  const node = member(1, { recovered: recovered(1000, [], { snapshot: restored }) });
  receive(node, 3, requestVote(1001, [2, 1]), { targetDirectoryId: 999 });
  expect(node.raft.status()).toMatchObject({ term: 1000 });
  expect(node.raft.status().exclusion).toBeUndefined();
  receive(node, 3, requestVote(1001, [2, 1]), { targetDirectoryId: 999, clusterId: 555 });
  expect(node.raft.status().exclusion).toBe("forgotten");
});

test("a restored node ignores a leader that was not restored, and follows one that was", () => {
  const node = member(1, { recovered: recovered(1000, [], { snapshot: restored }) });
  receive(node, 2, requestVote(1001, [1, 1001]), {});
  receive(node, 2, append(1001, [0, 0], []), {});
  receive(node, 2, append(1001, [0, 0], [command(1, 1001)]), {});
  expect(node.raft.basicStatus()).toMatchObject({ term: 1000, leaderId: null });
  receive(node, 3, append(1001, [1, 1000], []), { clusterId: 555 });
  expect(node.raft.basicStatus().leaderId).toBe(3);
});

test.each<[string, Message]>([
  ["AppendEntries", append(1001, [1, 1000], [])],
  [
    "InstallSnapshot",
    {
      type: "install-snapshot",
      term: 1001,
      snapshot: restored,
      offset: 0,
      data: new Uint8Array(0),
      done: true,
    },
  ],
])("a founder without a cluster id excludes itself at a restored leader's %s", (_, request) => {
  const snapshot = { index: 5, term: 1, configurationIndex: 0, configuration: voters(1, 2, 3) };
  const node = member(3, { recovered: recovered(1, [], { snapshot }) });
  receive(node, 1, append(2, [5, 1], []), { clusterId: 101 });
  expect(node.raft.basicStatus().leaderId).toBe(1);
  expect(only(receive(node, 1, request, { clusterId: 555 }), "send")).toEqual([]);
  expect(node.raft.status().exclusion).toBe("superseded");
});
