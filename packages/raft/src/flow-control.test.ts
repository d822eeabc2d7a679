/**
 * Tests of flow control: the probe and replicate states, in-flight windows and limits (thesis 10.2;
 * etcd's tracker).
 */
import { describe, expect, test } from "vitest";
import {
  Driver,
  bytes,
  logOf,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  leader,
} from "../test/driver.ts";
import { FIGURE_7_FOLLOWERS, FIGURE_7_LEADER, Repair } from "../test/repair.ts";
import { append, appendResponse } from "./testing/messages.ts";

function rejection(rejectedIndex: number, hintIndex: number) {
  const hintTerm = hintIndex === 0 ? 0 : 1;
  return appendResponse(1, { success: false, hintIndex, hintTerm, rejectedIndex });
}

function progressOf(node: Driver, nodeId: number) {
  return node.raft.status().progress.find((progress) => progress.nodeId === nodeId);
}

describe("probe and replicate", () => {
  test.each(Object.entries({ ...FIGURE_7_FOLLOWERS, empty: [] }))(
    "fast backtracking repairs Figure 7 follower %s after at most two rejections",
    (_, terms) => {
      const { follower, rejectionCount } = new Repair(FIGURE_7_LEADER, terms).exchange(5);
      expect(follower.terms).toEqual([...FIGURE_7_LEADER, 8]);
      expect(rejectionCount).toBeLessThanOrEqual(2);
    },
  );

  test("the leader resends nothing when a follower with a slow disk acknowledges only part of the probed log", () => {
    const start = recovered(1, logOf(1, 1, 1));
    const node = new Driver(optionsFor(1, { recovered: start })).lead(2);
    node.sent();
    node.acknowledge(3, 2);
    expect(progressOf(node, 3)).toMatchObject({ state: "probe", matchIndex: 2, nextIndex: 4 });
    expect(node.sentOf("append-entries", 3)).toEqual([]);
    node.acknowledge(3, 3);
    expect(progressOf(node, 3)?.state).toBe("replicate");
  });

  test("the leader ignores a lost connection to a non-member", () => {
    expect(leader().step({ kind: "unreachable", nodeId: 9 })).toEqual([]);
  });

  test("a new leader probes with one append and pipelines appends after the response", () => {
    const node = new Driver(optionsFor(1)).lead(3);
    expect(progressOf(node, 2)?.state).toBe("probe");
    node.sent();
    node.propose("a");
    node.propose("b");
    expect(node.sentOf("append-entries", 2)).toEqual([]);
    node.acknowledge(2, 1);
    expect(progressOf(node, 2)?.state).toBe("replicate");
    expect(node.sentOf("append-entries", 2).map(({ entries }) => entries.length)).toEqual([2]);
    node.propose("c");
    node.propose("d");
    expect(node.sentOf("append-entries", 2).map(({ prevLogIndex }) => prevLogIndex)).toEqual([
      3, 4,
    ]);
  });

  test("a rejection returns the peer to probing and resends entries from where the logs agree", () => {
    const node = leader();
    node.propose("a");
    node.propose("b");
    node.sent();
    node.receive(2, rejection(2, 1));
    expect(progressOf(node, 2)?.state).toBe("probe");
    expect(node.sentOf("append-entries", 2)).toMatchObject([
      { prevLogIndex: 1, entries: [{ index: 2 }, { index: 3 }] },
    ]);
  });

  test("late rejections restart the pipeline at most once per heartbeat interval", () => {
    const node = leader({ entriesPerAppendMax: 1 });
    for (const command of ["a", "b", "c", "d"]) node.propose(command);
    node.sent();
    const rejectLate = (rejectedIndex: number): number => {
      node.receive(2, rejection(rejectedIndex, 1));
      node.acknowledge(2, 1);
      return node.sentOf("append-entries", 2).length;
    };
    // The leader sends one probe and then resends all four entries.
    expect(rejectLate(4)).toBe(5);
    expect(rejectLate(3)).toBe(0);
    expect(rejectLate(2)).toBe(0);
    node.tick(2);
    node.sent();
    expect(rejectLate(5)).toBe(5);
  });

  test("the leader ignores a rejection that arrives after a newer acknowledgment", () => {
    const node = leader();
    node.propose("a");
    node.acknowledge(2, 2);
    node.receive(2, rejection(1, 0));
    expect(progressOf(node, 2)).toMatchObject({ state: "replicate", matchIndex: 2 });
  });

  test("in state probe, only the rejection of the current probe lowers nextIndex", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(1, logOf(1, 1, 1, 1, 1)) })).lead(
      3,
    );
    const reject = (rejectedIndex: number, hintIndex: number) =>
      node.receive(2, { ...rejection(rejectedIndex, hintIndex), term: 2 });
    reject(5, 3);
    node.sent();
    reject(5, 3); // A rejection of a heartbeat that was sent along with the first probe.
    reject(4, 0);
    expect(node.sentOf("append-entries", 2)).toEqual([]);
    expect(progressOf(node, 2)).toMatchObject({ state: "probe", nextIndex: 4 });
  });

  test("a rejection with an impossible hint still lowers nextIndex", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(1, logOf(1, 1, 1)) })).lead(3);
    node.receive(2, { ...rejection(3, 99), term: 2 });
    expect(progressOf(node, 2)).toMatchObject({ state: "probe", nextIndex: 3 });
  });

  test("a peer that lost its disk but kept its id receives only heartbeats", () => {
    const node = leader();
    node.propose("a");
    node.acknowledge(2, 2);
    node.step({ kind: "unreachable", nodeId: 2 });
    node.propose("b");
    node.receive(2, rejection(2, 0));
    node.sent();
    node.receive(2, rejection(2, 0));
    node.tick(2);
    expect(node.sentOf("append-entries", 2)).toMatchObject([{ prevLogIndex: 2, entries: [] }]);
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 2, nextIndex: 3 });
  });

  test("a lost connection returns the peer to probing", () => {
    const node = leader();
    node.propose("a");
    node.step({ kind: "unreachable", nodeId: 2 });
    expect(progressOf(node, 2)).toMatchObject({ state: "probe", nextIndex: 2, inflightCount: 0 });
  });

  test("the leader detects a lost append from the next heartbeat response", () => {
    const node = leader();
    node.propose("lost");
    node.sent();
    node.tick(2);
    const [heartbeat] = node.sentOf("append-entries", 2);
    expect(heartbeat).toMatchObject({ prevLogIndex: 2, entries: [] });
    node.receive(2, rejection(2, 1));
    expect(node.sentOf("append-entries", 2)).toMatchObject([{ entries: [{ index: 2 }] }]);
  });

  test("the next heartbeat response makes up for a lost acknowledgment", () => {
    const node = leader();
    node.propose("x");
    node.tick(2);
    node.acknowledge(2, 2);
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 2, inflightCount: 0 });
  });

  test("the leader resends a lost probe after the next heartbeat response", () => {
    const node = new Driver(optionsFor(1)).lead(3);
    node.sent();
    node.tick(2);
    const [heartbeat] = node.sentOf("append-entries", 2);
    expect(heartbeat).toMatchObject({ prevLogIndex: 0, entries: [] });
    node.acknowledge(2, 0);
    expect(node.sentOf("append-entries", 2)).toMatchObject([{ entries: [{ index: 1 }] }]);
  });

  test("an unresponsive peer receives at most one probe in addition to heartbeats", () => {
    const node = leader();
    node.step({ kind: "unreachable", nodeId: 3 });
    node.sent();
    for (let i = 0; i < 50; i++) {
      node.propose("x".repeat(1000));
      node.acknowledge(2, node.raft.status().lastIndex);
      node.tick();
    }
    const withEntries = node.sentOf("append-entries", 3).filter((m) => m.entries.length > 0);
    expect(withEntries.length).toBeLessThanOrEqual(1);
    expect(node.raft.status().commitIndex).toBe(51);
  });
});

describe("limits", () => {
  test("an append holds at most entriesPerAppendMax entries", () => {
    const node = leader({ entriesPerAppendMax: 3 });
    node.propose("a", "b", "c", "d", "e", "f", "g");
    const sent = node.sentOf("append-entries", 2);
    expect(sent.map(({ entries }) => entries.length)).toEqual([3, 3, 1]);
  });

  test("an append holds at most bytesPerAppendMax bytes, but at least one entry", () => {
    const node = leader({ bytesPerAppendMax: 10 });
    node.propose("12345", "12345", "1", "a command of 21 bytes", "1");
    const sent = node.sentOf("append-entries", 2);
    expect(sent.map(({ entries }) => entries.length)).toEqual([2, 1, 1, 1]);
  });

  test("at most inflightAppendsMax appends are in flight while heartbeats continue", () => {
    const node = leader({ inflightAppendsMax: 2 });
    for (const text of ["a", "b", "c", "d"]) node.propose(text);
    expect(node.sentOf("append-entries", 2)).toHaveLength(2);
    expect(progressOf(node, 2)).toMatchObject({ inflightCount: 2, nextIndex: 4 });
    node.tick(2);
    expect(node.sentOf("append-entries", 2)).toMatchObject([{ entries: [], prevLogIndex: 3 }]);
    node.acknowledge(2, 2);
    expect(node.sentOf("append-entries", 2)).toMatchObject([
      { prevLogIndex: 3, entries: [{ index: 4 }, { index: 5 }] },
    ]);
  });

  test("the leader recovers after a whole window of appends is lost", () => {
    const node = leader({ inflightAppendsMax: 2 });
    for (const text of ["a", "b", "c"]) node.propose(text);
    node.tick(2);
    node.sent();
    node.receive(2, rejection(3, 1));
    node.acknowledge(2, 4);
    expect(progressOf(node, 2)).toMatchObject({ matchIndex: 4, inflightCount: 0 });
  });

  test("the leader sends a snapshot if the entries of lost in-flight appends have since been compacted", () => {
    const node = leader({ inflightAppendsMax: 2 });
    for (const text of ["a", "b", "c"]) {
      node.propose(text);
      node.acknowledge(3, node.raft.status().lastIndex);
    }
    node.step({ kind: "snapshot-saved", index: 4 });
    const effects = node.acknowledge(2, 0); // A heartbeat response.
    expect(only(effects, "read-snapshot-chunk")).toMatchObject([{ to: 2, snapshotIndex: 4 }]);
  });

  test("the leader stops sending appends once inflightBytesMax bytes are in flight", () => {
    const node = leader({ inflightBytesMax: 10 });
    for (const text of ["123456", "123456", "123456"]) node.propose(text);
    expect(node.sentOf("append-entries", 2)).toHaveLength(2);
    node.acknowledge(2, 2);
    expect(node.sentOf("append-entries", 2)).toHaveLength(1);
  });

  test("the leader rejects proposals beyond uncommittedBytesMax until entries are committed", () => {
    const node = leader({ uncommittedBytesMax: 10 });
    node.propose("123456");
    const effects = node.propose("1234", "1");
    expect(only(effects, "proposal-accepted").map(({ id }) => id)).toEqual([1]);
    expect(only(effects, "proposal-refused")).toEqual([
      { kind: "proposal-refused", id: 2, reason: "overloaded", leaderId: 1 },
    ]);
    node.acknowledge(2, 2);
    expect(only(node.propose("1"), "proposal-accepted")).toHaveLength(1);
  });

  test("the leader accepts an oversized command when nothing else is uncommitted", () => {
    const node = leader({ uncommittedBytesMax: 10 });
    expect(only(node.propose("a command of 21 bytes"), "proposal-accepted")).toHaveLength(1);
  });

  test("uncommitted entries of an earlier leader count toward uncommittedBytesMax", () => {
    const node = new Driver(
      optionsFor(1, { uncommittedBytesMax: 8, recovered: recovered(1, logOf(1, 1)) }),
    ).lead(2);
    expect(only(node.propose("123"), "proposal-refused")).toHaveLength(1);
  });

  test("a follower rejects a proposal and names the leader", () => {
    const follower = new Driver(optionsFor(2));
    follower.receive(1, append(1, [0, 0]));
    expect(only(follower.propose("x"), "proposal-refused")).toEqual([
      { kind: "proposal-refused", id: 1, reason: "not-leader", leaderId: 1 },
    ]);
  });
});

describe("observations", () => {
  test("the core emits observations only while observing is enabled", () => {
    const node = leader();
    node.propose("a");
    node.acknowledge(2, 2);
    expect(only(node.effects, "observe")).toEqual([]);
    node.raft.setObserving(true);
    const effects = [...node.propose("b"), ...node.acknowledge(2, 3)];
    expect(observations(effects, "log-appended")).toHaveLength(1);
    expect(observations(effects, "commit-advanced")).toEqual([
      {
        kind: "commit-advanced",
        commitIndex: 3,
        quorum: { acknowledgedBy: [1, 2], voters: [1, 2, 3], votersOutgoing: [] },
      },
    ]);
    expect(observations(effects, "progress-changed").at(-1)).toMatchObject({
      peerId: 2,
      state: "replicate",
      matchIndex: 3,
    });
  });

  test("enabling observations does not change the other effects", () => {
    const play = (observing: boolean) => {
      const node = leader({ observing });
      node.propose("a", "b");
      node.acknowledge(3, 3);
      node.tick(4);
      node.step({ kind: "read", id: 1 });
      return node.effects.filter(({ kind }) => kind !== "observe");
    };
    expect(play(true)).toEqual(play(false));
  });

  test("the core does not copy the bytes of a command", () => {
    const node = leader();
    const data = bytes("abc");
    node.step({ kind: "propose", proposals: [{ id: 1, data }] });
    expect(node.raft.entries(2, 2)[0]?.data).toBe(data);
    expect(messages(node.effects, "append-entries").at(-1)?.entries[0]?.data).toBe(data);
  });
});
