/** Tests of InstallSnapshot (paper, section 7; thesis, chapter 5). */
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
} from "../test/driver.ts";
import { encodeConfiguration, type Entry, type Message, type RaftOptions } from "./index.ts";
import { data, metadata, chunk, ONE_CHUNK_AT_FIRST } from "../test/snapshots.ts";
import { append, appendResponse } from "./testing/messages.ts";

function installed(snapshotIndex: number, nextOffset: number, done = false, term = 6): Message {
  return { type: "install-snapshot-response", term, snapshotIndex, nextOffset, done };
}

describe("§7 InstallSnapshot: the leader", () => {
  function leader(overrides: Partial<RaftOptions> = {}): Driver {
    const start = recovered(5, [command(11, 5)], { snapshot: metadata(10, 4) });
    const node = new Driver(optionsFor(1, { recovered: start, ...overrides })).lead(3);
    node.acknowledge(3, 12);
    node.sent();
    return node;
  }

  const hint = { hintIndex: 2, hintTerm: 1, rejectedIndex: 11 };
  const rejection = () => appendResponse(6, { success: false, ...hint });

  function completeRead(node: Driver, offset: number) {
    return node.step({
      kind: "snapshot-chunk",
      to: 2,
      snapshotIndex: 10,
      offset,
      data: data.slice(offset, offset + 4),
      done: offset + 4 >= data.length,
    });
  }

  test("a follower that needs compacted entries receives the snapshot in chunks", () => {
    const node = leader({ observing: true, ...ONE_CHUNK_AT_FIRST });
    const reads = only(node.receive(2, rejection()), "read-snapshot-chunk");
    expect(reads).toEqual([
      { kind: "read-snapshot-chunk", to: 2, snapshotIndex: 10, offset: 0, bytesMax: 4 },
    ]);
    expect(node.raft.status().progress[0]?.state).toBe("snapshot");
    const first = messages(completeRead(node, 0), "install-snapshot");
    expect(first).toMatchObject([
      { term: 6, snapshot: { index: 10, term: 4 }, offset: 0, done: false },
    ]);
    const next = only(node.receive(2, installed(10, 4)), "read-snapshot-chunk");
    expect(next).toMatchObject([{ offset: 4 }]);
    completeRead(node, 4);
    node.receive(2, installed(10, 8));
    expect(messages(completeRead(node, 8), "install-snapshot")).toMatchObject([{ done: true }]);
    node.sent();
    node.receive(2, installed(10, 10, true));
    expect(node.sentOf("append-entries", 2)).toMatchObject([
      { prevLogIndex: 10, prevLogTerm: 4, entries: [{ index: 11 }, { index: 12 }] },
    ]);
    const phases = observations(node.effects, "snapshot-transfer").map(({ offset, done }) => [
      offset,
      done,
    ]);
    expect(phases).toEqual([
      [4, false],
      [8, false],
      [10, false],
      [10, true],
    ]);
  });

  test("a duplicate snapshot response does not make the leader read a chunk twice", () => {
    const node = leader();
    node.receive(2, rejection());
    completeRead(node, 0);
    node.receive(2, installed(10, 4));
    expect(node.receive(2, installed(10, 4))).toEqual([]);
    completeRead(node, 4);
    expect(node.receive(2, installed(10, 4))).toEqual([]);
  });

  test("heartbeats continue during a snapshot transfer, with prevLogIndex 0", () => {
    const node = leader();
    node.receive(2, rejection());
    node.sent();
    node.tick(2);
    expect(node.sentOf("append-entries", 2)).toMatchObject([
      { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0 },
    ]);
  });

  test("the leader resends a lost chunk as long as the follower responds to heartbeats", () => {
    const node = leader(ONE_CHUNK_AT_FIRST);
    node.receive(2, rejection());
    completeRead(node, 0);
    node.tick(8);
    node.acknowledge(2, 0);
    const effects = node.tick(2);
    expect(only(effects, "read-snapshot-chunk")).toMatchObject([{ offset: 0 }]);
    expect(only(node.tick(40), "read-snapshot-chunk").length).toBeLessThanOrEqual(1);
  });

  test("the chunk timeout adapts to a slow link so that chunks are not resent repeatedly", () => {
    const node = leader(ONE_CHUNK_AT_FIRST);
    node.receive(2, rejection());
    const chunkTicks = 60;
    let readCount = 0;
    const sent = [0, 4].map((offset) => {
      const before = readCount;
      for (let tick = 0; tick < chunkTicks; tick += 1) {
        for (const read of only(node.effects, "read-snapshot-chunk").slice(readCount)) {
          expect(read).toMatchObject({ offset });
          completeRead(node, offset);
          readCount += 1;
        }
        // The follower still receives heartbeats while the chunk is in transit, and responds to
        // them.
        if (tick % 5 === 0) node.acknowledge(2, 0);
        node.tick(1);
      }
      node.receive(2, installed(10, offset + 4));
      return readCount - before;
    });
    expect(sent[0]).toBeLessThan(5);
    expect(sent[1]).toBe(1);
  });

  test("a leader that is elected again names the first term, and continues at the peer's offset", () => {
    const node = leader(ONE_CHUNK_AT_FIRST);
    node.receive(2, rejection());
    expect(messages(completeRead(node, 0), "install-snapshot")[0]).not.toHaveProperty("firstTerm");
    node.receive(3, appendResponse(7));
    node.lead(3).receive(2, appendResponse(8, { success: false, ...hint, rejectedIndex: 12 }));
    const sent = messages(completeRead(node, 0), "install-snapshot");
    expect(sent).toMatchObject([{ term: 8, firstTerm: 6 }]);
    const effects = node.receive(2, installed(10, 8, false, 8));
    expect(only(effects, "read-snapshot-chunk")).toMatchObject([{ offset: 8 }]);
  });

  test("the leader restarts the transfer at offset 0 for a follower that restarted", () => {
    const node = leader();
    node.receive(2, rejection());
    completeRead(node, 0);
    node.receive(2, installed(10, 4));
    completeRead(node, 4);
    const effects = node.receive(2, installed(10, 0));
    expect(only(effects, "read-snapshot-chunk")).toMatchObject([{ offset: 0 }]);
  });

  test("the leader switches to the newer snapshot if storage no longer has the current one", () => {
    const node = leader();
    node.receive(2, rejection());
    node.step({ kind: "snapshot-saved", index: 12 });
    node.step({
      kind: "snapshot-chunk",
      to: 2,
      snapshotIndex: 10,
      offset: 0,
      data: null,
      done: false,
    });
    const effects = node.acknowledge(2, 0);
    expect(only(effects, "read-snapshot-chunk")).toMatchObject([{ snapshotIndex: 12, offset: 0 }]);
  });

  test("the leader reads no snapshot for an inactive follower until it responds", () => {
    const node = leader();
    node.tick(30);
    node.step({ kind: "unreachable", nodeId: 2 });
    expect(only(node.effects, "read-snapshot-chunk")).toEqual([]);
    node.receive(2, rejection());
    expect(only(node.effects, "read-snapshot-chunk")).toHaveLength(1);
  });

  test("an acknowledgment of an entry that is still in the log ends the snapshot transfer", () => {
    const node = leader();
    node.receive(2, rejection());
    node.acknowledge(2, 11);
    expect(node.raft.status().progress[0]).toMatchObject({ state: "replicate", matchIndex: 11 });
  });

  test("a snapshot response with a later term deposes the leader", () => {
    const node = leader();
    node.receive(2, installed(10, 0, false, 9));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 9 });
  });
});

describe("§7 InstallSnapshot: the follower", () => {
  test("a follower acknowledges a chunk only after it is durable", () => {
    const node = new Driver(optionsFor(2), false);
    const first = node.receive(1, chunk(metadata(10, 4), 0, 4));
    expect(only(first, "send")).toEqual([]);
    // The term and vote are written first: a snapshot must not become durable before its term does.
    expect(first.map(({ kind }) => kind).slice(0, 2)).toEqual([
      "persist",
      "persist-snapshot-chunk",
    ]);
    expect(messages(node.persist(), "install-snapshot-response")).toEqual([
      installed(10, 4, false, 5),
    ]);
  });

  test("the last chunk replaces the follower's log and configuration", () => {
    const uncommitted: Entry = {
      index: 3,
      term: 2,
      kind: "configuration",
      data: encodeConfiguration(voters(2, 7)),
    };
    const start = recovered(2, [...logOf(1, 1), uncommitted], { commitIndex: 1 });
    const node = new Driver(optionsFor(2, { recovered: start }), false);
    expect(node.raft.status().configuration.voters).toEqual([2, 7]);
    const snapshot = metadata(10, 4, { configuration: voters(1, 2, 3, 4), configurationIndex: 8 });
    node.receive(1, chunk(snapshot, 0, 5));
    node.persist();
    const effects = node.receive(1, chunk(snapshot, 5, 10));
    expect(only(effects, "configuration")).toMatchObject([{ index: 8 }]);
    expect(node.raft.status()).toMatchObject({
      commitIndex: 10,
      lastIndex: 10,
      lastTerm: 4,
      firstIndex: 11,
      snapshotIndex: 10,
      durableIndex: 0,
      configurationIndex: 8,
    });
    const done = node.persist();
    expect(only(done, "restore")).toEqual([{ kind: "restore", snapshot }]);
    expect(messages(done, "install-snapshot-response").at(-1)).toMatchObject({ done: true });
    expect(node.raft.status().durableIndex).toBe(10);
  });

  test("a follower does not install a snapshot while an earlier chunk can still fail", () => {
    const node = new Driver(optionsFor(2), false);
    const snapshot = metadata(10, 4);
    node.receive(1, chunk(snapshot, 0, 5));
    node.receive(1, chunk(snapshot, 5, 10));
    node.step({ kind: "snapshot-dropped" });
    expect(only(node.persist(), "restore")).toEqual([]);
    expect(node.raft.status()).toMatchObject({ commitIndex: 0, snapshotIndex: 0 });
  });

  test("the state machine is restored before any entry after the snapshot is applied", () => {
    const node = new Driver(optionsFor(2), false);
    node.receive(1, chunk(metadata(10, 4), 0, 10));
    const early = node.receive(1, append(5, [10, 4], [command(11, 5)], { leaderCommit: 11 }));
    expect(only(early, "apply")).toEqual([]);
    // The first write to complete persists the term, so the snapshot is not durable yet.
    expect(only(node.persistOne(), "restore")).toEqual([]);
    const kinds = node
      .persist()
      .map(({ kind }) => kind)
      .filter((kind) => kind === "restore" || kind === "apply");
    expect(kinds).toEqual(["restore", "apply"]);
  });

  test("a node does not campaign while it is installing a snapshot", () => {
    const node = new Driver(optionsFor(2), false);
    node.receive(1, chunk(metadata(10, 4), 0, 10));
    expect(messages(node.tick(60), "request-vote")).toEqual([]);
    expect(node.step({ kind: "campaign" })).toEqual([]);
  });

  test("a snapshot below the commit index does not roll back the follower", () => {
    const node = new Driver(
      optionsFor(2, { recovered: recovered(5, logOf(1, 1, 1), { commitIndex: 3 }) }),
    );
    const effects = node.receive(1, chunk(metadata(2, 1), 0, 4));
    expect(only(effects, "persist-snapshot-chunk")).toEqual([]);
    expect(messages(effects, "install-snapshot-response")).toMatchObject([
      { snapshotIndex: 2, done: true },
    ]);
    expect(node.raft.status()).toMatchObject({ commitIndex: 3, lastIndex: 3 });
    const behind = recovered(5, [command(6, 3)], { snapshot: metadata(5, 2) });
    const further = new Driver(optionsFor(2, { recovered: behind }));
    const older = further.receive(1, chunk(metadata(3, 1), 0, 10));
    expect(only(older, "persist-snapshot-chunk")).toEqual([]);
    expect(further.raft.status()).toMatchObject({ commitIndex: 5, lastIndex: 6 });
  });

  test("a snapshot of entries that the log already has only advances the commit index", () => {
    const node = new Driver(
      optionsFor(2, { recovered: recovered(5, logOf(1, 1, 1, 1), { commitIndex: 1 }) }),
    );
    const effects = node.receive(1, chunk(metadata(3, 1), 0, 4));
    expect(only(effects, "persist-snapshot-chunk")).toEqual([]);
    expect(node.raft.status()).toMatchObject({ commitIndex: 3, lastIndex: 4, firstIndex: 1 });
  });

  test("a follower does not write a duplicate or out-of-order chunk", () => {
    const node = new Driver(optionsFor(2));
    node.receive(1, chunk(metadata(10, 4), 0, 4));
    const repeated = node.receive(1, chunk(metadata(10, 4), 0, 4));
    expect(only(repeated, "persist-snapshot-chunk")).toEqual([]);
    expect(messages(repeated, "install-snapshot-response")).toMatchObject([{ nextOffset: 4 }]);
    const ahead = node.receive(1, chunk(metadata(10, 4), 8, 10));
    expect(only(ahead, "persist-snapshot-chunk")).toEqual([]);
    expect(messages(ahead, "install-snapshot-response")).toMatchObject([{ nextOffset: 4 }]);
  });

  test("a follower that lacks the start of a snapshot requests it from offset 0", () => {
    const node = new Driver(optionsFor(2));
    const effects = node.receive(1, chunk(metadata(10, 4), 4, 8));
    expect(messages(effects, "install-snapshot-response")).toMatchObject([
      { nextOffset: 0, done: false },
    ]);
  });

  test("a follower restarts the snapshot for a new leader, whose bytes may differ", () => {
    const node = new Driver(optionsFor(2));
    node.receive(1, chunk(metadata(10, 4), 0, 4));
    const middle = node.receive(3, chunk(metadata(10, 4), 4, 8, 6));
    expect(messages(middle, "install-snapshot-response")).toMatchObject([{ nextOffset: 0 }]);
    const start = node.receive(3, chunk(metadata(10, 4), 0, 4, 6));
    expect(only(start, "persist-snapshot-chunk")).toMatchObject([{ offset: 0 }]);
  });

  test("a snapshot chunk from an earlier term is rejected with the current term", () => {
    const node = new Driver(optionsFor(2, { recovered: recovered(7, []) }));
    const effects = node.receive(1, chunk(metadata(10, 4), 0, 4));
    expect(only(effects, "persist-snapshot-chunk")).toEqual([]);
    expect(messages(effects, "install-snapshot-response")).toMatchObject([
      { term: 7, nextOffset: 0, done: false },
    ]);
  });

  test("a snapshot chunk from the leader resets the election timer", () => {
    const node = new Driver(optionsFor(2));
    node.tick(7);
    node.receive(1, chunk(metadata(10, 4), 0, 4));
    expect(node.raft.status()).toMatchObject({ leaderId: 1, electionElapsedTicks: 0 });
  });
});

test.each([
  ["continues a snapshot of the same process", { firstTerm: 5 }, 8],
  ["starts over if the sender has restarted", {}, 4],
  ["starts over if the sender has restarted and was elected twice", { firstTerm: 6 }, 4],
])("in a later term, a follower %s", (_name, origin, nextOffset) => {
  const node = new Driver(optionsFor(2));
  node.receive(1, chunk(metadata(10, 4), 0, 8));
  node.sent();
  node.receive(1, { ...chunk(metadata(10, 4), 0, 4, 7), ...origin });
  expect(node.sentOf("install-snapshot-response", 1)).toMatchObject([{ term: 7, nextOffset }]);
});
