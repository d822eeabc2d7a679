/** Tests of log compaction (paper, section 7; thesis, chapter 5). */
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
} from "../test/driver.ts";
import { metadata, chunk } from "../test/snapshots.ts";
import { append, requestVote } from "./testing/messages.ts";

describe("§7 compaction", () => {
  test("saving a snapshot compacts the log except for the trailing entries", () => {
    const node = new Driver(
      optionsFor(1, {
        recovered: recovered(1, logOf(1, 1, 1, 1, 1), { commitIndex: 5 }),
        trailingEntries: 2,
        observing: true,
      }),
    );
    node.tick();
    expect(node.raft.snapshotMetadata(4)).toEqual(metadata(4, 1));
    const effects = node.step({ kind: "snapshot-saved", index: 4 });
    expect(only(effects, "compact")).toEqual([{ kind: "compact", throughIndex: 2 }]);
    expect(observations(effects, "log-compacted")).toEqual([
      { kind: "log-compacted", throughIndex: 2, snapshotIndex: 4, snapshotTerm: 1 },
    ]);
    expect(node.raft.status()).toMatchObject({ firstIndex: 3, snapshotIndex: 4, lastIndex: 5 });
    expect(node.raft.entries(0, 9).map(({ index }) => index)).toEqual([3, 4, 5]);
  });

  test.each([
    [100, 64],
    [5120, 80],
    [10_000, 100],
  ])(
    "with trailingEntries set to %i and entries of 1 MiB, compaction retains %i entries",
    (trailingEntries, keptCount) => {
      const data = new Uint8Array(1024 * 1024);
      const entries = logOf(...Array.from({ length: 100 }, () => 1)).map((one) => ({
        ...one,
        data,
      }));
      const log = recovered(1, entries, { commitIndex: 100 });
      const node = new Driver(optionsFor(1, { recovered: log, trailingEntries }));
      node.tick();
      node.step({ kind: "snapshot-saved", index: 100 });
      expect(node.raft.entries(1, 100).length).toBe(keptCount);
    },
  );

  test.each([
    ["has every entry", 21, 19],
    ["is catching up", 3, 4],
  ])(
    "trailingBytesMax limits only the entries before those of a follower that %s",
    (_, matchIndex, firstIndex) => {
      const node = new Driver(optionsFor(1, { trailingEntries: 10 })).lead(3);
      for (let i = 0; i < 20; i++) {
        node.propose("x");
        node.acknowledge(3, node.raft.status().lastIndex);
      }
      node.acknowledge(2, matchIndex);
      node.step({ kind: "snapshot-saved", index: 21, trailingBytesMax: 3 });
      expect(node.raft.status().firstIndex).toBe(firstIndex);
    },
  );

  test("the leader retains a bounded number of entries for a follower that is catching up", () => {
    const node = new Driver(optionsFor(1, { trailingEntries: 2 })).lead(3);
    for (let i = 0; i < 8; i++) {
      node.propose("x");
      node.acknowledge(3, node.raft.status().lastIndex);
    }
    node.acknowledge(2, 3);
    node.step({ kind: "snapshot-saved", index: 9 });
    expect(node.raft.status().firstIndex).toBe(4);
    for (let i = 0; i < 20; i++) {
      node.propose("x");
      node.acknowledge(3, node.raft.status().lastIndex);
    }
    node.step({ kind: "snapshot-saved", index: 29 });
    expect(node.raft.status().firstIndex).toBe(29 - 8 * 2 + 1);
    node.tick(12); // Node 2 becomes inactive, so no entries are retained for it.
    node.acknowledge(3, 29);
    node.propose("x");
    node.acknowledge(3, 30);
    node.step({ kind: "snapshot-saved", index: 30 });
    expect(node.raft.status().firstIndex).toBe(29);
  });

  test("the log is not compacted before the snapshot that replaces it is durable", () => {
    const log = recovered(1, logOf(1, 1, 1, 1, 1), { commitIndex: 5 });
    const node = new Driver(optionsFor(1, { recovered: log }), false);
    node.tick();
    node.step({ kind: "applied", index: 5 });
    // A local snapshot has been taken, but not yet reported as saved.
    expect(node.raft.snapshotMetadata(5)).toEqual(metadata(5, 1));
    node.tick(30);
    node.persist();
    expect(only(node.effects, "compact")).toEqual([]);
    expect(node.raft.status()).toMatchObject({ firstIndex: 1, snapshotIndex: 0 });
    expect(only(node.step({ kind: "snapshot-saved", index: 5 }), "compact")).toEqual([
      { kind: "compact", throughIndex: 5 },
    ]);
    // When the snapshot comes from the leader, writing its last chunk replaces the log on disk, so
    // the follower responds only after that write.
    const snapshot = metadata(9, 4);
    node.receive(2, chunk(snapshot, 0, 5));
    node.persist();
    const effects = node.receive(2, chunk(snapshot, 5, 10));
    expect(only(effects, "compact")).toEqual([]);
    expect(only(effects, "persist-snapshot-chunk")).toMatchObject([{ offset: 5, done: true }]);
    expect(messages(effects, "install-snapshot-response")).toEqual([]);
    expect(messages(node.persist(), "install-snapshot-response")).toMatchObject([{ done: true }]);
  });

  test("saving an older snapshot is ignored, and saving one beyond the applied index throws", () => {
    const node = new Driver(
      optionsFor(1, { recovered: recovered(1, logOf(1, 1, 1), { commitIndex: 2 }) }),
    );
    node.tick();
    node.step({ kind: "snapshot-saved", index: 2 });
    expect(node.step({ kind: "snapshot-saved", index: 1 })).toEqual([]);
    expect(node.raft.snapshotMetadata(3)).toBeNull();
    expect(() => node.step({ kind: "snapshot-saved", index: 3 })).toThrow(/not applied/);
  });

  test("a log that starts at a snapshot handles appends and vote requests like any other log", () => {
    const start = recovered(3, [command(6, 3)], { snapshot: metadata(5, 2) });
    const node = new Driver(optionsFor(2, { recovered: start }));
    expect(node.raft.status()).toMatchObject({
      commitIndex: 5,
      appliedIndex: 5,
      firstIndex: 6,
      lastIndex: 6,
      lastTerm: 3,
    });
    const accepted = node.receive(1, append(3, [5, 2], [command(6, 3), command(7, 3)]));
    expect(messages(accepted, "append-entries-response")[0]).toMatchObject({ matchIndex: 7 });
    // Entries covered by the snapshot are committed, so they match although they are not in the
    // log.
    const older = node.receive(1, append(3, [3, 1], [command(4, 2), command(5, 2), command(6, 3)]));
    expect(messages(older, "append-entries-response")[0]).toMatchObject({ matchIndex: 6 });
    const behind = node.receive(3, requestVote(4, [5, 3]));
    expect(messages(behind, "request-vote-response")[0]?.voteGranted).toBe(false);
  });

  test("a voter with no entries after its snapshot compares logs by the snapshot's index and term", () => {
    const start = recovered(3, [], { snapshot: metadata(5, 2) });
    const node = new Driver(optionsFor(2, { recovered: start }));
    const refused = node.receive(3, requestVote(4, [4, 2]));
    expect(messages(refused, "request-vote-response")[0]?.voteGranted).toBe(false);
    const granted = node.receive(3, requestVote(5, [5, 2]));
    expect(messages(granted, "request-vote-response")[0]?.voteGranted).toBe(true);
  });
});
