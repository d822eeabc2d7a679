/** Boundary cases of replication, membership, leadership transfer, flow control and persistence. */
import { describe, expect, test } from "vitest";
import {
  command,
  Driver,
  logOf,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import { decodeConfiguration, encodeConfiguration } from "./index.ts";
import type { Configuration, Entry, RaftOptions, SnapshotMetadata } from "./index.ts";
import { Log } from "./log.ts";
import { Progress, type SnapshotTransfer } from "./progress.ts";
import { append, vote } from "./testing/messages.ts";

const snapshotAt = (index: number, term: number): SnapshotMetadata => ({
  index,
  term,
  configuration: voters(1, 2, 3),
  configurationIndex: 0,
});

describe("appends (section 5.3)", () => {
  test("a follower's rejection hint skips back a whole term rather than one entry", () => {
    const node = new Driver(optionsFor(2, { recovered: recovered(3, logOf(1, 1, 1, 3, 3, 3)) }));
    const [response] = messages(node.receive(1, append(3, [6, 1])), "append-entries-response");
    expect(response).toMatchObject({
      success: false,
      hintIndex: 3,
      hintTerm: 1,
      rejectedIndex: 6,
      matchIndex: 0,
    });
  });

  test("a follower's rejection hint is never below its commit index", () => {
    const log = recovered(3, logOf(1, 3, 3, 3), { commitIndex: 2 });
    const node = new Driver(optionsFor(2, { recovered: log }));
    const [response] = messages(node.receive(1, append(3, [4, 2])), "append-entries-response");
    expect(response).toMatchObject({ success: false, hintIndex: 2, hintTerm: 3 });
  });

  test("a follower rejects an append whose prevLogTerm differs from its snapshot's term", () => {
    const snapshot = snapshotAt(5, 2);
    const node = new Driver(optionsFor(2, { recovered: recovered(3, [], { snapshot }) }));
    const responsesTo = (term: number) =>
      messages(node.receive(1, append(3, [5, term], [command(6, 3)])), "append-entries-response");
    expect(responsesTo(1)).toMatchObject([{ success: false }]);
    expect(responsesTo(2)).toMatchObject([{ success: true, matchIndex: 6 }]);
  });

  test("an AppendEntries response states whether the request was a heartbeat", () => {
    const node = new Driver(optionsFor(2));
    const heartbeats = (entries: ReturnType<typeof logOf>) =>
      messages(node.receive(1, append(1, [0, 0], entries)), "append-entries-response").map(
        ({ heartbeat }) => heartbeat,
      );
    expect([...heartbeats(logOf(1)), ...heartbeats([])]).toEqual([false, true]);
  });

  test("Log.byteCount is correct after compaction", () => {
    const log = new Log(3, 1, [command(4, 1, "ab"), command(5, 1, "cde")]);
    expect([log.byteCount(4, 4), log.byteCount(5, 5), log.byteCount(4, 5)]).toEqual([2, 3, 5]);
    expect(log.byteCount(6, 5)).toBe(0);
    expect([log.byteCount(4, 5, 1), log.byteCount(4, 5, 2)]).toEqual([2, 5]);
  });
});

describe("membership (section 6)", () => {
  const leader = (overrides: Partial<RaftOptions> = {}): Driver => {
    const node = new Driver(optionsFor(1, overrides)).lead(2, 3);
    node.acknowledge(2, 1);
    node.acknowledge(3, 1);
    return node;
  };
  const latest = (node: Driver): Configuration | null => {
    const { lastIndex } = node.raft.status();
    return decodeConfiguration(node.raft.entries(lastIndex, lastIndex)[0]!.data);
  };

  test("a leader that removes itself transfers leadership to the voter with the longest log", () => {
    for (const [longest, other] of [
      [2, 3],
      [3, 2],
    ] as const) {
      const node = leader();
      node.step({ kind: "change-configuration", id: 1, change: { kind: "remove", nodeId: 1 } });
      node.propose("a");
      node.acknowledge(longest, 3);
      node.sent();
      node.acknowledge(other, 2);
      const reported = node.sent().filter(({ message }) => message.type === "timeout-now");
      expect(reported.map(({ to }) => to)).toEqual([longest]);
      expect(node.raft.status().role).not.toBe("leader");
    }
  });

  test("a membership change adds no addresses to a configuration that has none", () => {
    const node = leader();
    node.step({ kind: "change-configuration", id: 1, change: { kind: "remove", nodeId: 3 } });
    expect(latest(node)).toEqual(voters(1, 2));
  });

  test("a replace change keeps the addresses of existing members and adds those of new ones", () => {
    const node = leader({
      initialConfiguration: { ...voters(1, 2, 3), addresses: { 1: "a", 2: "b", 3: "c" } },
    });
    const addresses = { 4: "d" };
    const change = { kind: "replace", voters: [1, 2, 4], learners: [], addresses } as const;
    node.step({ kind: "change-configuration", id: 1, change });
    expect(latest(node)?.addresses).toEqual({ 1: "a", 2: "b", 3: "c", 4: "d" });
  });

  test("a new leader leaves an inherited joint configuration only after committing its no-op", () => {
    const joint = { ...voters(1, 2, 3), votersOutgoing: [1, 2, 4] };
    const data = encodeConfiguration(joint);
    const log: Entry[] = [{ index: 1, term: 1, kind: "configuration", data }];
    const node = new Driver(optionsFor(1, { recovered: recovered(1, log, { commitIndex: 1 }) }));
    node.lead(2, 3);
    expect(node.raft.status()).toMatchObject({ lastIndex: 2, commitIndex: 1 });
    node.acknowledge(2, 2);
    expect(node.raft.status()).toMatchObject({ lastIndex: 3, commitIndex: 2 });
    expect(latest(node)).toEqual(voters(1, 2, 3));
  });

  test("decoding rejects a configuration that lists an outgoing voter twice", () => {
    const twice = { ...voters(1), votersOutgoing: [2, 2] };
    expect(decodeConfiguration(encodeConfiguration(twice))).toBeNull();
    const once = { ...voters(1), votersOutgoing: [1, 2] };
    expect(decodeConfiguration(encodeConfiguration(once))).toEqual(once);
  });

  test("node ids at varint boundaries round-trip, and decoding rejects a trailing partial varint", () => {
    for (const nodeId of [127, 128, 129, 16_383, 16_384]) {
      const bytes = encodeConfiguration(voters(1, nodeId));
      expect(decodeConfiguration(bytes)).toEqual(voters(1, nodeId));
      // Append an incomplete varint.
      expect(decodeConfiguration(Uint8Array.from([...bytes, 0x80]))).toBeNull();
    }
  });

  test("decoding rejects a varint that is longer than necessary", () => {
    const bytes = encodeConfiguration(voters(1));
    expect([...bytes]).toEqual([1, 1, 1, 0, 0, 0]);
    for (let at = 0; at < bytes.length; at++) {
      const longer = [...bytes.slice(0, at), bytes[at]! | 0x80, 0, ...bytes.slice(at + 1)];
      expect(decodeConfiguration(Uint8Array.from(longer))).toBeNull();
    }
  });

  test("decoding rejects a configuration that has a duplicate address beyond its address count", () => {
    const bytes = encodeConfiguration({ ...voters(1), addresses: { 1: "a" } });
    const address = [1, 1, "a".charCodeAt(0)];
    expect(Array.from(bytes.slice(-4))).toEqual([1, ...address]);
    expect(decodeConfiguration(Uint8Array.from([...bytes, ...address]))).toBeNull();
  });
});

describe("leadership transfer (thesis 3.10)", () => {
  test("a follower ignores a transfer request and does not act on it after becoming leader", () => {
    const node = new Driver(optionsFor(1));
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(node.raft.status().transferTargetId).toBeNull();
    node.lead(2);
    expect(only(node.propose("a"), "proposal-accepted")).toHaveLength(1);
  });

  test("a priority-based transfer does not replace an explicitly requested one", () => {
    const node = new Driver(optionsFor(1)).lead(2, 3);
    const stableTicks = 10 * 19;
    for (let tick = 0; tick < stableTicks - 4; tick++) {
      node.acknowledge(3, 1, 0, 5);
      node.tick();
    }
    node.step({ kind: "transfer-leadership", to: 2 });
    for (let tick = 0; tick < 10; tick++) {
      node.acknowledge(3, 1, 0, 5);
      node.tick();
    }
    expect(node.raft.status().transferTargetId).toBe(2);
  });

  test("the status of a restarted node reports its snapshot and no transfer target", () => {
    const snapshot = snapshotAt(5, 2);
    const node = new Driver(optionsFor(1, { recovered: recovered(3, [], { snapshot }) }));
    expect(node.raft.status()).toMatchObject({
      snapshotIndex: 5,
      snapshotTerm: 2,
      firstIndex: 6,
      transferTargetId: null,
    });
  });
});

describe("the in-flight window of a peer", () => {
  const progressOf = (overrides: Partial<RaftOptions> = {}): Progress => {
    const progress = new Progress(2, 1, 0, optionsFor(1, overrides));
    progress.becomeReplicate();
    return progress;
  };

  function transferOf(index: number): SnapshotTransfer {
    const window = { inflight: [], isReading: true, lastChunk: null, window: 1, windowMax: 1 };
    const ticks = { sinceTick: 0, progressTick: 0, timeoutTicks: 0 };
    return { metadata: snapshotAt(index, 1), offset: 0, ...window, ...ticks };
  }

  test("the in-flight window is full at exactly inflightBytesMax bytes", () => {
    const progress = progressOf({ inflightBytesMax: 10 });
    progress.sent(1, 9);
    expect(progress.ready).toBe(true);
    progress.sent(2, 1);
    expect(progress.ready).toBe(false);
  });

  test("an acknowledgment frees only the in-flight appends that it covers", () => {
    const progress = progressOf({ inflightAppendsMax: 2 });
    progress.sent(3, 1);
    progress.sent(5, 1);
    expect(progress.acknowledged(4)).toBe(true);
    expect([progress.inflightCount, progress.matchIndex, progress.nextIndex]).toEqual([1, 4, 6]);
    expect(progress.acknowledged(4)).toBe(false);
    expect(progress.acknowledged(9)).toBe(true);
    expect([progress.inflightCount, progress.matchIndex, progress.nextIndex]).toEqual([0, 9, 10]);
  });

  test("every change of replication state empties the in-flight window", () => {
    for (const change of [
      (progress: Progress) => progress.becomeProbe(1),
      (progress: Progress) => progress.becomeReplicate(),
      (progress: Progress) => progress.becomeSnapshot(transferOf(5)),
    ]) {
      const progress = progressOf();
      progress.sent(3, 10);
      change(progress);
      expect([progress.inflightCount, progress.inflightBytesTotal]).toEqual([0, 0]);
      // Changing the replication state also clears the snapshot transfer.
      progress.becomeSnapshot(transferOf(5));
      progress.becomeReplicate();
      expect(progress.snapshot).toBeNull();
    }
  });

  test("an acknowledgment beyond the last sent entry advances nextIndex", () => {
    const progress = progressOf();
    progress.sent(5, 1);
    progress.acknowledged(6);
    expect([progress.matchIndex, progress.nextIndex]).toEqual([6, 7]);
  });

  test("a peer is active for less than one election timeout after its last response", () => {
    const progress = new Progress(2, 1, 5, optionsFor(1));
    expect([14, 15].map((tick) => progress.isActive(tick))).toEqual([true, false]);
    expect(progress.inflightCount).toBe(0);
  });

  test("isWithin is true only for a replicating peer that lacks at most the given number of entries", () => {
    const progress = progressOf();
    progress.acknowledged(4);
    expect([progress.isWithin(3, 7), progress.isWithin(3, 8)]).toEqual([true, false]);
    progress.becomeProbe(5);
    expect(progress.isWithin(3, 4)).toBe(false);
  });
});

describe("persisting before responding (Figure 2)", () => {
  test("a write that only appends entries carries no hard state", () => {
    const node = new Driver(optionsFor(1, { initialConfiguration: voters(1, 2, 3) }), false);
    node.lead(2);
    node.persist();
    const [persist] = only(node.propose("a"), "persist");
    expect(persist).toMatchObject({ hardState: null, entries: [{ index: 2 }], sync: true });
  });

  test("a new commit index is persisted with the next write", () => {
    const node = new Driver(optionsFor(1), false);
    node.lead(2);
    node.persist();
    expect(only(node.acknowledge(2, 1), "persist")).toEqual([]);
    const [persist] = only(node.propose("a"), "persist");
    expect(persist?.hardState).toEqual({ term: 1, votedFor: 1, commitIndex: 1 });
    const [next] = only(node.propose("b"), "persist");
    expect(next?.hardState).toBeNull();
  });

  test("the core throws if a write ticket is reported as persisted twice or was never issued", () => {
    const node = new Driver(optionsFor(1), false);
    node.step({ kind: "campaign" });
    expect(() => node.step({ kind: "persisted", ticket: 2 })).toThrow(
      "persisted out of order: expected a ticket from 1 to 1, got 2",
    );
    const other = new Driver(optionsFor(1), false);
    other.step({ kind: "campaign" });
    other.persist();
    expect(() => other.step({ kind: "persisted", ticket: 1 })).toThrow(
      "persisted out of order: expected a ticket from 2 to 1, got 1",
    );
  });

  test("a vote that becomes durable after a term change is sent with its original term", () => {
    const node = new Driver(optionsFor(2), false);
    const request = { lastLogIndex: 0, lastLogTerm: 0, preVote: false, leadershipTransfer: false };
    node.receive(1, { type: "request-vote", term: 1, ...request });
    node.receive(3, append(2, [0, 0]));
    const [response] = messages(node.persist(), "request-vote-response");
    expect(response).toEqual(vote(1, true));
  });

  test("a withheld acknowledgment is dropped after a term change", () => {
    const node = new Driver(optionsFor(2), false);
    node.receive(1, append(1, [0, 0], logOf(1)));
    node.receive(3, append(2, [0, 0]));
    const responses = messages(node.persist(), "append-entries-response");
    expect(responses.map(({ term }) => term)).toEqual([2]);
  });

  test("durable-advanced is observed only when the durable index advances", () => {
    const node = new Driver(optionsFor(2, { observing: true }), false);
    node.receive(1, append(1, [0, 0], logOf(1, 1)));
    const reported = observations(node.persist(), "durable-advanced");
    expect(reported).toEqual([{ kind: "durable-advanced", durableIndex: 2 }]);
    node.receive(1, append(2, [2, 1]));
    expect(observations(node.persist(), "durable-advanced")).toEqual([]);
  });
});
