/** Tests of membership changes (paper, section 6; thesis, chapter 4). */
import { describe, expect, test } from "vitest";
import {
  Driver,
  command,
  logOf,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  voters,
  leader,
} from "../test/driver.ts";
import { decodeConfiguration, encodeConfiguration } from "./index.ts";
import type { Configuration, ConfigurationChange, Entry } from "./index.ts";
import { append, vote } from "./testing/messages.ts";

function change(node: Driver, wanted: ConfigurationChange, id = 1) {
  return node.step({ kind: "change-configuration", id, change: wanted });
}

function rejections(node: Driver, wanted: ConfigurationChange): string[] {
  return only(change(node, wanted), "proposal-refused").map(({ reason }) => reason);
}

function configurationEntry(index: number, term: number, configuration: Configuration): Entry {
  return { index, term, kind: "configuration", data: encodeConfiguration(configuration) };
}

const addFour: ConfigurationChange = { kind: "add-learner", nodeId: 4, address: "four:1" };

describe("thesis §4.1 one server at a time", () => {
  test("a configuration takes effect as soon as it is appended", () => {
    const node = leader();
    const effects = change(node, addFour);
    expect(only(effects, "proposal-accepted")).toMatchObject([{ id: 1, index: 2 }]);
    expect(only(effects, "configuration")).toMatchObject([
      { index: 2, configuration: { voters: [1, 2, 3], learners: [4], addresses: { 4: "four:1" } } },
    ]);
    expect(node.raft.status().progress.map(({ nodeId }) => nodeId)).toEqual([2, 3, 4]);
    const entry = node.raft.entries(2, 2)[0]!;
    expect(decodeConfiguration(entry.data)).toEqual(node.raft.status().configuration);
  });

  test("§4.2.1 a new server joins as a learner and does not count toward the quorum until promoted", () => {
    const node = leader();
    change(node, addFour);
    node.acknowledge(4, 2);
    expect(node.raft.status().commitIndex).toBe(1);
    node.acknowledge(2, 2);
    expect(node.raft.status().commitIndex).toBe(2);
    node.acknowledge(3, 2);
    change(node, { kind: "promote", nodeId: 4 });
    expect(node.raft.status().configuration).toMatchObject({ voters: [1, 2, 3, 4], learners: [] });
    node.acknowledge(2, 3);
    expect(node.raft.status().commitIndex).toBe(2); // Two of four voters are not a majority.
    node.acknowledge(4, 3);
    expect(node.raft.status().commitIndex).toBe(3);
  });

  test("§4.2.1 a learner that has not caught up is not promoted", () => {
    const node = leader({ entriesPerAppendMax: 2 });
    change(node, addFour);
    node.acknowledge(2, 2);
    expect(rejections(node, { kind: "promote", nodeId: 4 })).toEqual(["invalid"]);
    node.acknowledge(4, 2);
    expect(only(change(node, { kind: "promote", nodeId: 4 }), "proposal-accepted")).toHaveLength(1);
  });

  test("the leader rejects a membership change while another is uncommitted", () => {
    const node = leader();
    change(node, addFour);
    const five: ConfigurationChange = { kind: "add-learner", nodeId: 5, address: "five:1" };
    expect(rejections(node, five)).toEqual(["configuration-pending"]);
    node.acknowledge(2, 2);
    expect(only(change(node, five), "proposal-accepted")).toHaveLength(1);
  });

  test("the leader rejects a membership change until it has committed an entry of its own term", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    expect(rejections(node, addFour)).toEqual(["configuration-pending"]);
    node.acknowledge(2, 1);
    expect(only(change(node, addFour), "proposal-accepted")).toHaveLength(1);
  });

  test("the membership changes of two leaders cannot both be committed (the bug of 2015)", () => {
    // S1 of {1,2,3,4} appends {1,2,3,4,5} in term 1 and is partitioned away. S2 leads term 2 and
    // tries to remove S1. It must first commit an entry of its own term, which guarantees that the
    // majorities overlap.
    const start = recovered(1, [], {});
    const four = { initialConfiguration: voters(1, 2, 3, 4) };
    const s2 = new Driver(optionsFor(2, { ...four, recovered: start })).lead(3, 4);
    expect(rejections(s2, { kind: "remove", nodeId: 1 })).toEqual(["configuration-pending"]);
    s2.acknowledge(3, 1);
    s2.acknowledge(4, 1);
    expect(only(change(s2, { kind: "remove", nodeId: 1 }), "proposal-accepted")).toHaveLength(1);
  });

  test("the leader rejects invalid membership changes", () => {
    const node = leader();
    const invalidChanges: ConfigurationChange[] = [
      { kind: "add-learner", nodeId: 2, address: "two:1" },
      { kind: "add-learner", nodeId: 0, address: "none" },
      { kind: "promote", nodeId: 2 },
      { kind: "promote", nodeId: 9 },
      { kind: "remove", nodeId: 9 },
      { kind: "replace", voters: [], learners: [1], addresses: {} },
      { kind: "replace", voters: [1, 2], learners: [2], addresses: {} },
      { kind: "replace", voters: [1, 1], learners: [], addresses: {} },
    ];
    expect(invalidChanges.flatMap((wanted) => rejections(node, wanted))).toEqual(
      invalidChanges.map(() => "invalid"),
    );
  });

  test("the configuration retains the highest id after its node is removed, to prevent reuse", () => {
    const node = leader();
    const settle = () => node.acknowledge(2, node.raft.status().lastIndex);
    const addresses = () => node.raft.status().configuration.addresses;
    change(node, addFour);
    settle();
    change(node, { kind: "add-learner", nodeId: 5, address: "five:1" });
    settle();
    change(node, { kind: "remove", nodeId: 5 });
    settle();
    expect(addresses()).toEqual({ 4: "four:1", 5: "" });
    change(node, { kind: "remove", nodeId: 4 });
    settle();
    expect(addresses()).toEqual({ 5: "" });
    change(node, { kind: "add-learner", nodeId: 6, address: "six:1" });
    expect(addresses()).toEqual({ 6: "six:1" });
  });

  test("the leader rejects the removal of the last voter", () => {
    const node = new Driver(optionsFor(1, { initialConfiguration: voters(1) })).lead();
    expect(rejections(node, { kind: "remove", nodeId: 1 })).toEqual(["invalid"]);
  });

  test("a single voter commits alone until a second node is promoted", () => {
    const node = new Driver(optionsFor(1, { initialConfiguration: voters(1) })).lead();
    change(node, { kind: "add-learner", nodeId: 2, address: "two:1" });
    expect(node.raft.status().commitIndex).toBe(2);
    node.acknowledge(2, 2);
    change(node, { kind: "promote", nodeId: 2 });
    expect(node.raft.status().commitIndex).toBe(2);
    node.acknowledge(2, 3);
    expect(node.raft.status()).toMatchObject({ commitIndex: 3 });
  });

  test("a follower or a transferring leader rejects membership changes", () => {
    expect(rejections(new Driver(optionsFor(2)), addFour)).toEqual(["not-leader"]);
    const node = leader();
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(rejections(node, addFour)).toEqual(["transferring"]);
  });
});

describe("the configuration follows the log", () => {
  const grown: Configuration = { ...voters(1, 2, 3, 4), addresses: { 4: "four:1" } };

  test("a follower adopts a configuration on append and reverts it on truncation", () => {
    const node = new Driver(optionsFor(2, { observing: true }));
    node.receive(1, append(1, [0, 0], [command(1, 1), configurationEntry(2, 1, grown)]));
    expect(node.raft.status()).toMatchObject({ configurationIndex: 2, configuration: grown });
    const effects = node.receive(3, append(2, [1, 1], [command(2, 2)]));
    expect(node.raft.status()).toMatchObject({
      configurationIndex: 0,
      configuration: voters(1, 2, 3),
    });
    expect(only(effects, "configuration")).toMatchObject([{ index: 0 }]);
  });

  test("a restarted node recovers the configuration from its log", () => {
    const entries = [...logOf(1), configurationEntry(2, 1, grown)];
    const node = new Driver(optionsFor(4, { recovered: recovered(1, entries) }));
    expect(node.raft.status()).toMatchObject({ role: "follower", configurationIndex: 2 });
  });

  test("snapshot metadata has the configuration at the snapshot's index, not the latest one", () => {
    const entries = [...logOf(1, 1), configurationEntry(3, 1, grown)];
    const node = new Driver(
      optionsFor(2, { recovered: recovered(1, entries, { commitIndex: 3 }) }),
    );
    node.tick();
    expect(node.raft.snapshotMetadata(2)).toMatchObject({
      configuration: voters(1, 2, 3),
      configurationIndex: 0,
    });
    expect(node.raft.snapshotMetadata(3)).toMatchObject({
      configuration: grown,
      configurationIndex: 3,
    });
  });

  test("compaction retains the configurations that later snapshots can need", () => {
    const five = { ...voters(1, 2, 3, 4, 5), addresses: {} };
    const entries = [
      configurationEntry(1, 1, grown),
      command(2, 1),
      command(3, 1),
      configurationEntry(4, 1, five),
    ];
    const node = new Driver(
      optionsFor(2, { recovered: recovered(1, entries, { commitIndex: 4 }) }),
    );
    node.tick();
    node.step({ kind: "snapshot-saved", index: 2 });
    expect(node.raft.snapshotMetadata(3)).toMatchObject({ configurationIndex: 1 });
    expect(node.raft.snapshotMetadata(4)).toMatchObject({ configurationIndex: 4 });
  });

  test("a node with an empty configuration takes the role that the log assigns to it", () => {
    const node = new Driver(optionsFor(4, { initialConfiguration: voters(), observing: true }));
    expect(node.raft.status().role).toBe("learner");
    const withLearner = { ...voters(1, 2, 3), learners: [4] };
    node.receive(1, append(1, [0, 0], [configurationEntry(1, 1, withLearner)]));
    expect(node.raft.status().role).toBe("learner");
    const effects = node.receive(1, append(1, [1, 1], [configurationEntry(2, 1, grown)]));
    expect(node.raft.status().role).toBe("follower");
    expect(observations(effects, "role-changed")).toMatchObject([
      { role: "follower", why: { kind: "became-voter" } },
    ]);
  });

  test("a configuration is observed once when it is appended and once when it is committed", () => {
    const node = leader({ observing: true });
    change(node, addFour);
    node.acknowledge(2, 2);
    node.acknowledge(3, 2);
    node.tick(3);
    const observed = observations(node.effects, "configuration-changed");
    expect(observed.map(({ index, committed }) => [index, committed])).toEqual([
      [2, false],
      [2, true],
    ]);
  });
});

describe("§6 joint consensus", () => {
  const replace: ConfigurationChange = {
    kind: "replace",
    voters: [1, 4, 5],
    learners: [],
    addresses: { 4: "four:1", 5: "five:1" },
  };

  test("a joint configuration commits with a majority of each half, not of their union", () => {
    const node = leader();
    change(node, replace);
    expect(node.raft.status().configuration).toMatchObject({
      voters: [1, 4, 5],
      votersOutgoing: [1, 2, 3],
    });
    node.acknowledge(2, 2);
    node.acknowledge(3, 2);
    expect(node.raft.status().commitIndex).toBe(1);
    node.acknowledge(4, 2);
    expect(node.raft.status().commitIndex).toBe(2);
  });

  test("an election in a joint configuration needs a majority of each half", () => {
    const joint = { ...voters(1, 2, 3), votersOutgoing: [3, 4, 5] };
    const node = new Driver(optionsFor(1, { initialConfiguration: joint }));
    node.timeOut();
    const grant = (from: number) => node.receive(from, vote(1, true));
    grant(2);
    expect(node.raft.status().role).toBe("candidate");
    grant(4);
    expect(node.raft.status().role).toBe("candidate");
    grant(5);
    expect(node.raft.status().role).toBe("leader");
  });

  test("the leader leaves a committed joint configuration and notifies the removed members", () => {
    const node = leader();
    change(node, replace);
    node.acknowledge(2, 2);
    node.acknowledge(4, 2);
    expect(node.raft.status()).toMatchObject({
      configurationIndex: 3,
      configuration: { voters: [1, 4, 5], votersOutgoing: [] },
    });
    expect(rejections(node, addFour)).toEqual(["configuration-pending"]);
    node.acknowledge(3, 3);
    expect(node.raft.status().commitIndex).toBe(2);
    node.sent();
    node.acknowledge(4, 3);
    expect(node.raft.status().commitIndex).toBe(3);
    expect(node.sentOf("append-entries", 3)).toMatchObject([{ leaderCommit: 3 }]);
    expect(node.raft.status().progress.map(({ nodeId }) => nodeId)).toEqual([4, 5]);
  });

  test("a new leader leaves the joint configuration that its predecessor entered", () => {
    const joint = { ...voters(1, 4, 5), votersOutgoing: [1, 2, 3] };
    const entries = [...logOf(1), configurationEntry(2, 1, joint)];
    const node = new Driver(optionsFor(1, { recovered: recovered(1, entries) }));
    node.step({ kind: "campaign" });
    for (const from of [2, 4]) {
      node.receive(from, vote(2, true));
    }
    expect(node.raft.status().role).toBe("leader");
    node.acknowledge(2, 3);
    expect(node.raft.status().configurationIndex).toBe(2);
    node.acknowledge(4, 3);
    expect(node.raft.status()).toMatchObject({
      configurationIndex: 4,
      configuration: { votersOutgoing: [] },
    });
  });

  test("check-quorum in a joint configuration needs an active majority of each half", () => {
    const node = leader({ checkQuorum: true });
    change(node, replace);
    for (let i = 0; i < 25; i++) {
      node.tick();
      node.acknowledge(2, 1);
      node.acknowledge(3, 1);
    }
    expect(node.raft.status().role).toBe("follower");
  });

  test("a replace change that affects only learners needs no joint configuration", () => {
    const node = leader();
    change(node, { kind: "replace", voters: [3, 2, 1], learners: [9], addresses: { 9: "n:1" } });
    expect(node.raft.status().configuration).toMatchObject({
      voters: [1, 2, 3],
      votersOutgoing: [],
      learners: [9],
    });
  });
});

describe("§6 a leader that is not in the new configuration", () => {
  test("a removed leader leads without counting itself until the removal is committed, then steps down", () => {
    const node = leader();
    change(node, { kind: "remove", nodeId: 1 });
    expect(node.raft.status()).toMatchObject({ role: "leader", configuration: { voters: [2, 3] } });
    node.acknowledge(2, 2);
    expect(node.raft.status().commitIndex).toBe(1); // One of two voters is not a majority.
    node.sent();
    node.acknowledge(3, 2);
    expect(node.raft.status()).toMatchObject({ role: "learner", commitIndex: 2, leaderId: null });
    const sent = node.sent();
    expect(sent.filter(({ message }) => message.type === "timeout-now")).toMatchObject([{ to: 2 }]);
    const observed = sent.filter(({ message }) => message.type === "append-entries");
    expect(observed.map(({ message }) => message)).toMatchObject([
      { leaderCommit: 2 },
      { leaderCommit: 2 },
    ]);
  });

  test("§4.2.2 a removed voter can campaign and win until its removal is committed", () => {
    const entries = [...logOf(1), configurationEntry(2, 1, voters(2))];
    const options = { initialConfiguration: voters(1, 2) };
    const node = new Driver(
      optionsFor(1, { ...options, recovered: recovered(1, entries, { commitIndex: 1 }) }),
    );
    node.timeOut();
    node.timeOut();
    expect(node.raft.status().role).toBe("candidate");
    node.receive(2, vote(node.raft.status().term, true));
    expect(node.raft.status().role).toBe("leader");
    node.acknowledge(2, 3);
    expect(node.raft.status()).toMatchObject({ role: "learner", commitIndex: 3 });
  });

  test("a node that knows that its removal is committed does not campaign", () => {
    const entries = [...logOf(1), configurationEntry(2, 1, voters(2, 3))];
    const node = new Driver(
      optionsFor(1, { recovered: recovered(1, entries, { commitIndex: 2 }) }),
    );
    expect(messages(node.tick(100), "request-vote")).toEqual([]);
  });
});
