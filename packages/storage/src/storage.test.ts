/** Tests persistence, group commit, compaction and closing. */
import { describe, expect, test } from "vitest";
import { DURABLE_FILE, DURABLE_TEMPORARY_FILE, RESERVE_FILE, segmentName } from "./file-names.ts";
import { StorageFixture, bytesOf, entries, entry, hardStateOf, metadata } from "./testing/rig.ts";

/** Compares byte arrays natively, because `toEqual` takes seconds on large ones. */
function bytesEqual(a: Uint8Array | null, b: Uint8Array): boolean {
  return a !== null && Buffer.compare(a, b) === 0;
}

describe("persistence", () => {
  test("an empty directory opens with term 0, no vote and no entries", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    expect(storage.recovered).toEqual({
      hardState: hardStateOf(0, null),
      snapshot: null,
      entries: [],
    });
    expect(storage.torn).toBeNull();
  });

  test("the hard state and entries of every kind are recovered after a restart", () => {
    const rig = new StorageFixture();
    const all = [
      entry(1, 1),
      { index: 2, term: 1, kind: "no-op" as const, data: new Uint8Array(0) },
      { index: 3, term: 2, kind: "configuration" as const, data: bytesOf(9, 5) },
    ];
    rig.persist(rig.open(), { hardState: hardStateOf(2, 5, 3), entries: all });
    const restarted = new StorageFixture(rig).open();
    expect(restarted.recovered).toEqual({
      hardState: hardStateOf(2, 5, 3),
      snapshot: null,
      entries: all,
    });
  });

  test("an entry whose data are not bytes is refused", () => {
    const rig = new StorageFixture();
    const write = { entries: [{ ...entry(1, 1), data: "add 15" as never }] };
    expect(() => rig.persist(rig.open(), write)).toThrow("to be a Uint8Array, got a string");
  });

  test("entries from a new leader overwrite the log from their first index", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 9, 1) });
    rig.persist(storage, { hardState: hardStateOf(4, null), entries: entries(4, 5, 4) });
    expect(new StorageFixture(rig).open().recovered.entries).toEqual([
      ...entries(1, 3, 1),
      ...entries(4, 5, 4),
    ]);
  });

  test("a log that spans many segments is recovered with the latest hard state", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    for (let index = 1; index <= 60; index += 1) {
      rig.persist(storage, {
        hardState: hardStateOf(index, index),
        entries: [entry(index, index, 300)],
      });
    }
    expect(rig.disk.files().filter((file) => file.path.startsWith("log-")).length).toBeGreaterThan(
      4,
    );
    const { recovered } = new StorageFixture(rig).open();
    expect(recovered.entries.map((one) => one.index)).toEqual(
      entries(1, 60, 1).map((e) => e.index),
    );
    expect(recovered.hardState).toEqual(hardStateOf(60, 60));
  });

  test("an entry larger than a segment is recovered", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const big = entry(2, 1, 20_000);
    rig.persist(storage, { entries: [entry(1, 1), big, entry(3, 1)] });
    rig.persist(storage, { entries: [entry(4, 1)] });
    expect(new StorageFixture(rig).open().recovered.entries).toEqual([
      entry(1, 1),
      big,
      entry(3, 1),
      entry(4, 1),
    ]);
  });

  test("the WAL continues in the same segment after a restart", () => {
    let rig = new StorageFixture();
    let storage = rig.open();
    for (let index = 1; index <= 5; index += 1) {
      rig.persist(storage, { entries: [entry(index, 1)] });
      rig.close(storage);
      rig = new StorageFixture(rig);
      storage = rig.open();
    }
    expect(storage.recovered.entries).toEqual(entries(1, 5, 1));
    expect(rig.disk.files().map((file) => file.path)).toEqual([
      DURABLE_FILE,
      segmentName(1),
      segmentName(2),
      RESERVE_FILE,
    ]);
  });

  test("persist throws if an entry would leave a gap in the log", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    expect(() => rig.persist(storage, { entries: [entry(2, 1)] })).toThrow(
      "cannot append entry 2: expected at most 1",
    );
  });
});

describe("group commit", () => {
  test("writes that arrive during a write are batched into one frame with one fsync", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const before = rig.trace.length;
    const done: number[] = [];
    for (let index = 1; index <= 20; index += 1) {
      const write = { hardState: null, entries: [entry(index, 1)] };
      storage.persist(write, () => done.push(index));
    }
    expect(done).toEqual([]);
    rig.run();
    expect(done).toEqual(entries(1, 20, 1).map((one) => one.index));
    const kinds = rig.trace.slice(before).map((operation) => operation.kind);
    // Expect two `writeThrough` calls (for the first entry, then for the other 19), followed by
    // writes of the marker frame and the `durable` file.
    expect(kinds).toEqual(["sync", "sync", "write", "write"]);
    expect(storage.stats().syncCount).toBe(3);
  });

  test("the WAL writes a marker frame only after a tick without writes", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const before = rig.trace.length;
    const write = (index: number): void => {
      const one = { hardState: null, entries: [entry(index, 1)] };
      storage.persist(one, () => undefined);
      while (rig.step());
    };
    for (let index = 1; index <= 5; index += 1) {
      write(index);
      rig.tick();
    }
    // Each `writeThrough` call appears in the disk's trace as one sync operation.
    const writes = Array.from({ length: 5 }, () => "sync");
    expect(rig.trace.slice(before).map(({ kind }) => kind)).toEqual(writes);
    for (const _tick of [1, 2, 3]) {
      rig.tick();
      while (rig.step());
    }
    expect(rig.trace.slice(before).map(({ kind }) => kind)).toEqual([...writes, "write", "write"]);
  });

  test("the durable file is updated periodically under continuous writes", () => {
    const rig = new StorageFixture();
    const storage = rig.open({ segmentBytes: 64 * 1024 });
    const before = rig.trace.length;
    for (let index = 1; index <= 250; index += 1) {
      const one = { hardState: null, entries: [entry(index, 1, 1)] };
      storage.persist(one, () => undefined);
      while (rig.step());
      rig.tick();
    }
    // The trace shows the path under which the file was opened, which is its temporary name.
    const written = rig.trace.slice(before).filter(({ path }) => path === DURABLE_TEMPORARY_FILE);
    expect(written.map(({ kind }) => kind)).toEqual(["write", "write"]);
  });

  test("a write survives a power loss at the moment that it is acknowledged", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const survivors: unknown[] = [];
    const crashAndRecover = (): void => {
      const crashed = new StorageFixture(rig);
      crashed.disk.crash({ integer: (min) => min });
      const { hardState, entries: left } = crashed.open().recovered;
      survivors.push([hardState.votedFor, left.length]);
    };
    storage.persist({ hardState: hardStateOf(1, 1), entries: [] }, crashAndRecover);
    storage.persist({ hardState: null, entries: [entry(1, 1)] }, crashAndRecover);
    storage.persist({ hardState: hardStateOf(2, 5), entries: [entry(2, 2)] }, crashAndRecover);
    storage.persist({ hardState: null, entries: [entry(3, 2)] }, crashAndRecover);
    rig.run();
    expect(survivors).toEqual([
      [1, 0],
      [5, 3],
      [5, 3],
      [5, 3],
    ]);
  });

  test("an empty write causes no fsync and does not affect later writes", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: [entry(1, 1)] });
    const { syncCount } = storage.stats();
    rig.persist(storage, {});
    expect(storage.stats().syncCount).toBe(syncCount);
    rig.persist(storage, { entries: [entry(2, 1)] });
    expect(new StorageFixture(rig).open().recovered.entries).toEqual(entries(1, 2, 1));
  });

  test("a burst of writes is split into frames of bounded size and acknowledged in order", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const done: number[] = [];
    for (let index = 1; index <= 40; index += 1) {
      storage.persist({ hardState: null, entries: [entry(index, 1, 500)] }, () => done.push(index));
    }
    rig.run();
    expect(done).toEqual(entries(1, 40, 1).map((one) => one.index));
    const largest = Math.max(
      ...rig.trace.filter((one) => one.kind === "write").map((one) => one.bytes),
    );
    expect(largest).toBeLessThanOrEqual(2048 + 200);
    expect(new StorageFixture(rig).open().recovered.entries).toEqual(entries(1, 40, 1, 500));
  });
});

describe("compaction", () => {
  test("compaction deletes whole segments up to the snapshot and preserves the hard state", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { hardState: hardStateOf(7, 3) });
    for (let index = 1; index <= 60; index += 1) {
      rig.persist(storage, { entries: [entry(index, 7, 300)] });
    }
    const before = storage.stats().diskBytes;
    storage.compact(50);
    rig.run();
    expect(storage.stats().diskBytes, "nothing may be deleted without a snapshot").toBe(before);
    rig.snapshot(storage, 40, 7, {});
    storage.compact(50);
    rig.run();
    const names = rig.disk.files().map((file) => file.path);
    expect(names).not.toContain(segmentName(1));
    const { recovered } = new StorageFixture(rig).open();
    expect(recovered.hardState).toEqual(hardStateOf(7, 3, 40));
    expect(recovered.entries.map((one) => one.index)).toEqual(
      entries(41, 60, 7).map((e) => e.index),
    );
    expect(storage.stats().diskBytes).toBe(
      rig.disk.files().reduce((sum, file) => sum + file.size, 0),
    );
  });
});

describe("§7 log compaction and snapshots", () => {
  test("log segments are deleted only after the snapshot is durable, whenever power fails", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    for (let index = 1; index <= 60; index += 1) {
      rig.persist(storage, { entries: [entry(index, 7, 300)] });
    }
    const data = bytesOf(9_000, 5);
    let saved = false;
    const chunk = {
      snapshot: metadata(40, 7),
      offset: 0,
      data,
      done: true,
      origin: "local",
    } as const;
    storage.writeSnapshotChunk(chunk, () => {
      saved = true;
      storage.compact(40);
    });
    const filesBefore = rig.disk.files().length;
    let crashPoints = 0;
    let hasMore = true;
    while (hasMore) {
      if (!saved) expect(rig.disk.files().length).toBeGreaterThanOrEqual(filesBefore);
      for (const integer of [(min: number) => min, (_: number, max: number) => max]) {
        const crashed = new StorageFixture(rig);
        crashed.disk.crash({ integer });
        const reopened = crashed.open();
        const { snapshot, entries: left } = reopened.recovered;
        expect(left.map(({ index }) => index)).toEqual(
          entries((snapshot?.index ?? 0) + 1, 60, 7).map(({ index }) => index),
        );
        if (snapshot !== null)
          expect(bytesEqual(crashed.readSnapshot(reopened, 40), data)).toBe(true);
        if (saved) expect(snapshot?.index).toBe(40);
        crashPoints += 1;
      }
      hasMore = rig.step();
    }
    rig.run();
    expect(saved).toBe(true);
    expect(crashPoints).toBeGreaterThan(10);
    expect(rig.disk.files().length).toBeLessThan(filesBefore);
  });
});

describe("compaction after a restart", () => {
  test("compaction after a restart deletes only the segments that the snapshot covers", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    for (let index = 1; index <= 60; index += 1) {
      rig.persist(storage, { entries: [entry(index, 7, 300)] });
    }
    rig.snapshot(storage, 40, 7, {});
    const restarted = new StorageFixture(rig);
    restarted.open().compact(40);
    restarted.run();
    expect(restarted.disk.files().length).toBeLessThan(rig.disk.files().length);
    const { recovered } = new StorageFixture(restarted).open();
    expect(recovered.entries.map((one) => one.index)).toEqual(
      entries(41, 60, 7).map((e) => e.index),
    );
  });
});

describe("closing", () => {
  test("close waits for pending writes and makes them durable", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const events: string[] = [];
    storage.persist({ hardState: null, entries: entries(1, 2, 1) }, () => events.push("persisted"));
    storage.close(() => events.push("closed"));
    rig.run();
    expect(events).toEqual(["persisted", "closed"]);
    expect(rig.disk.pendingCount).toBe(0);
    expect(rig.fatal).toEqual([]);
  });
});
