/**
 * Tests that disk space is kept free for the next snapshot and is released by abandoned snapshots.
 */
import { describe, expect, test } from "vitest";
import {
  LOCAL_SNAPSHOT_TEMPORARY_FILE,
  RECEIVED_SNAPSHOT_TEMPORARY_FILE,
  snapshotName,
} from "../file-names.ts";
import type { OpenedStorage } from "../storage.ts";
import { StorageFixture, entries, entry, snapshotChunk } from "../testing/rig.ts";

const KIB = 1024;

const usedBytes = (rig: StorageFixture): number =>
  rig.disk.files().reduce((sum, { size }) => sum + size, 0);
const names = (rig: StorageFixture): string[] => rig.disk.files().map(({ path }) => path);

/** Runs enough ticks for storage to check the free space again. */
function runTicks(rig: StorageFixture, storage: OpenedStorage, snapshotBytes?: number): void {
  for (let ticks = 0; ticks < 60; ticks += 1) {
    storage.tick(snapshotBytes);
    rig.run();
  }
}

/**
 * Writes two chunks of an unfinished snapshot and fills the disk between them. Returns each chunk's
 * result.
 */
function writeUntilFull(
  rig: StorageFixture,
  storage: OpenedStorage,
  origin: "local" | "received",
): unknown[] {
  const results: unknown[] = [];
  const data = new Uint8Array(200 * KIB);
  for (const offset of [0, data.length]) {
    const chunk = snapshotChunk(3, 1, { origin, offset, data });
    storage.writeSnapshotChunk(chunk, (kept) => results.push(kept));
    rig.run();
    // Simulate another process that takes the remaining disk space.
    if (offset === 0) rig.disk.capacityBytes = usedBytes(rig);
  }
  return results;
}

describe("an unfinished snapshot", () => {
  for (const origin of ["local", "received"] as const) {
    test(`a ${origin} snapshot that runs out of space is deleted`, () => {
      const rig = new StorageFixture();
      const storage = rig.open();
      rig.persist(storage, { entries: entries(1, 5, 1) });
      expect(writeUntilFull(rig, storage, origin)).toEqual([true, false]);
      expect(names(rig).filter((name) => name.endsWith(".tmp"))).toEqual([]);
      // The released space is available to the WAL and to the next snapshot.
      rig.persist(storage, { entries: [entry(6, 1, 20 * KIB)] });
      const again = snapshotChunk(4, 1, { origin, done: true });
      storage.writeSnapshotChunk(again, () => undefined);
      rig.run();
      expect(names(rig)).toContain(snapshotName(4));
      expect(rig.fatal).toEqual([]);
    });

    test(`once a ${origin} snapshot has run out of space, its later chunks are not kept`, () => {
      const rig = new StorageFixture();
      const storage = rig.open();
      const results = writeUntilFull(rig, storage, origin);
      const next = snapshotChunk(3, 1, { origin, offset: 400 * KIB });
      storage.writeSnapshotChunk(next, (kept) => results.push(kept));
      rig.run();
      expect([results, rig.fatal]).toEqual([[true, false, false], []]);
    });

    test(`dropSnapshot deletes an unfinished ${origin} snapshot immediately`, () => {
      const rig = new StorageFixture();
      const storage = rig.open();
      const path =
        origin === "local" ? LOCAL_SNAPSHOT_TEMPORARY_FILE : RECEIVED_SNAPSHOT_TEMPORARY_FILE;
      storage.writeSnapshotChunk(snapshotChunk(3, 1, { origin }), () => undefined);
      rig.run();
      expect(names(rig)).toContain(path);
      storage.dropSnapshot?.(origin);
      rig.run();
      expect(names(rig)).not.toContain(path);
      storage.dropSnapshot?.(origin);
      rig.close(storage);
      expect(rig.fatal).toEqual([]);
    });
  }
});

describe("headroom for the next snapshot", () => {
  /** Writes 1 KiB entries until storage reports a full disk, and returns their number. */
  function fill(rig: StorageFixture, storage: OpenedStorage, from = 1): number {
    let index = from;
    for (; storage.stats().writable && index < from + 1000; index += 1) {
      rig.persist(storage, { entries: [entry(index, 1, KIB)] });
    }
    return index - from;
  }

  test("a growing log leaves enough free space for the snapshot that compacts it", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.disk.capacityBytes = 200 * KIB;
    const count = fill(rig, storage);
    expect(count).toBeGreaterThan(70);
    expect(count).toBeLessThan(110);
    expect(storage.stats()).toMatchObject({ writable: false, short: true, spare: true });
    // Without the space reserved for it, this snapshot would wait for disk space forever.
    rig.snapshot(storage, count, 1, { data: new Uint8Array(70 * KIB) });
    storage.compact(count);
    runTicks(rig, storage);
    expect(storage.stats().writable).toBe(true);
  });

  test("the disk counts as full when its free space falls below reservedBytes", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const capacityBytes = 200 * KIB;
    rig.disk.capacityBytes = capacityBytes;
    const freeBytes = (): number => capacityBytes - usedBytes(rig);
    expect(storage.reservedBytes()).toBeLessThan(freeBytes());
    fill(rig, storage);
    expect(freeBytes()).toBeGreaterThan(50 * KIB);
    expect(storage.reservedBytes()).toBeGreaterThan(freeBytes());
  });

  test("the space reserved for snapshots is preserved while a new snapshot replaces the previous one", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.disk.capacityBytes = 400 * KIB;
    for (let index = 1; index <= 60; index += 1) {
      rig.persist(storage, { entries: [entry(index, 1, KIB)] });
    }
    rig.snapshot(storage, 60, 1, { data: new Uint8Array(60 * KIB) });
    storage.compact(60);
    // Write without running any ticks.
    let last = 60;
    while (storage.space!().writable && last < 1000) {
      last += 1;
      storage.persist({ hardState: null, entries: [entry(last, 1, KIB)] }, () => undefined);
      while (rig.step());
    }
    const kept: unknown[] = [];
    for (const done of [false, true]) {
      const half = new Uint8Array((last / 2) * KIB);
      const chunk = snapshotChunk(last, 1, { offset: done ? half.length : 0, data: half, done });
      storage.writeSnapshotChunk(chunk, (isKept) => kept.push(isKept));
      rig.run();
    }
    expect(kept).toEqual([true, true]);
  });

  test("the space reserved for the next snapshot is the state machine's reported size if that is smaller", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.disk.capacityBytes = 200 * KIB;
    storage.tick(KIB);
    expect(fill(rig, storage)).toBeGreaterThan(120);
    runTicks(rig, storage, 190 * KIB);
    expect(storage.stats().writable).toBe(false);
  });

  test("storage reports low space before the disk is full, and stops reporting it after a snapshot", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.disk.capacityBytes = 208 * KIB;
    let index = 0;
    while (storage.stats().short !== true) {
      index += 1;
      rig.persist(storage, { entries: [entry(index, 1, KIB)] });
    }
    expect(storage.stats().writable).toBe(true);
    rig.snapshot(storage, index, 1, { data: new Uint8Array(index * KIB) });
    expect(storage.stats().short).toBe(false);
  });

  test("on a full disk, stats().spare becomes false while small writes still fit", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 1, 1) });
    rig.disk.capacityBytes = usedBytes(rig);
    let index = 1;
    while (storage.stats().spare === true && index < 1000) {
      index += 1;
      rig.persist(storage, { entries: [entry(index, 1, 100)] });
    }
    expect(storage.stats().writable).toBe(false);
    // Small writes, such as a vote, a term change and a no-op entry, still fit on the disk.
    for (let more = 1; more <= 3; more += 1) {
      rig.persist(storage, { entries: [entry(index + more, 1, 100)] });
    }
  });
});

describe("a disk that another program has filled", () => {
  /** Opens a storage with 40 KiB of entries, and a snapshot of 100 KiB that covers them. */
  function setUp() {
    const rig = new StorageFixture();
    const storage = rig.open();
    for (let index = 1; index <= 40; index += 1) {
      rig.persist(storage, { entries: [entry(index, 1, KIB)] });
    }
    rig.snapshot(storage, 39, 1, { data: new Uint8Array(100 * KIB) });
    const fillUp = (): void => {
      rig.disk.capacityBytes = usedBytes(rig);
      storage.measureSpace!();
      runTicks(rig, storage);
    };
    return { rig, storage, fillUp };
  }

  test("storage releases the log that its snapshot covers, and recovers the rest", () => {
    const { rig, storage, fillUp } = setUp();
    fillUp();
    expect(rig.disk.capacityBytes - usedBytes(rig)).toBeGreaterThan(30 * KIB);
    rig.close(storage);
    expect(rig.open().recovered.entries.map(({ index }) => index)).toEqual([40]);
  });

  test("storage releases the previous snapshot, whose transfer a peer has abandoned", () => {
    const { rig, storage, fillUp } = setUp();
    storage.readSnapshotChunk(39, 0, KIB, () => undefined);
    rig.snapshot(storage, 40, 1, { data: new Uint8Array(100 * KIB) });
    runTicks(rig, storage);
    expect(names(rig)).toContain(snapshotName(39));
    fillUp();
    expect(names(rig)).not.toContain(snapshotName(39));
  });

  test("writes resume once exactly the reported shortfall is freed", () => {
    const { rig, storage, fillUp } = setUp();
    fillUp();
    storage.measureShortfall((bytes) => (rig.disk.capacityBytes += bytes - 1));
    runTicks(rig, storage);
    expect(storage.stats().writable).toBe(false);
    rig.disk.capacityBytes += 1;
    runTicks(rig, storage);
    expect(storage.stats().writable).toBe(true);
  });

  test("a received snapshot that did not fit is written again only after space has returned", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    writeUntilFull(rig, storage, "received");
    const kept: unknown[] = [];
    for (const returnedBytes of [0, 400 * KIB]) {
      rig.disk.capacityBytes += returnedBytes;
      runTicks(rig, storage);
      const first = snapshotChunk(3, 1, { origin: "received" });
      storage.writeSnapshotChunk(first, (isKept) => kept.push(isKept));
      rig.run();
    }
    expect(kept).toEqual([false, true]);
  });
});

test("the room for entries does not count a snapshot twice while it is being replaced", () => {
  const rig = new StorageFixture();
  const storage = rig.open();
  const data = new Uint8Array(100 * KIB);
  rig.persist(storage, { entries: entries(1, 2, 1) });
  rig.snapshot(storage, 1, 1, { data });
  rig.disk.capacityBytes = usedBytes(rig) + 120 * KIB;
  runTicks(rig, storage);
  storage.writeSnapshotChunk(snapshotChunk(2, 1, { data, done: true }), () => undefined);
  while (rig.step()) {
    storage.measureSpace!();
    expect(storage.stats().roomBytes).toBeLessThan(10 * KIB);
  }
});
