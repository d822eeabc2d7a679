/** Tests storage on a failing disk and on a full disk, and the crash model of MemoryDisk. */
import { describe, expect, test } from "vitest";

import { RESERVE_FILE, segmentName, snapshotName } from "./file-names.ts";
import { MemoryDisk } from "./testing/memory-disk.ts";
import type { StorageError } from "./errors.ts";
import { StorageFixture, entries, entry, hardStateOf, snapshotChunk } from "./testing/rig.ts";

describe("disk failure", () => {
  for (const kind of ["write", "sync"] as const) {
    test(`a failed ${kind} is reported once as fatal, and is never acknowledged or retried`, () => {
      const rig = new StorageFixture();
      const storage = rig.open();
      rig.persist(storage, { entries: [entry(1, 1)] });
      let failing = true;
      rig.fault = (operation) => (operation.kind === kind && failing ? "EIO" : null);
      const completed: number[] = [];
      storage.persist({ hardState: hardStateOf(2, 1), entries: [] }, () => completed.push(1));
      rig.run();
      // The disk works again, as it may after a failed fsync, but storage must not use it.
      failing = false;
      const before = rig.trace.length;
      storage.persist({ hardState: hardStateOf(3, 1), entries: [] }, () => completed.push(2));
      storage.writeSnapshotChunk(snapshotChunk(1, 1, { done: true }), () => completed.push(3));
      storage.readSnapshotChunk(1, 0, 10, () => completed.push(4));
      storage.compact(1);
      rig.run();
      expect(completed).toEqual([]);
      expect(rig.trace.length).toBe(before);
      expect(rig.fatal).toMatchObject([{ code: "DISK_FAILED", file: segmentName(1) }]);
      expect(rig.fatal[0]?.message).toContain(
        `cannot write ${segmentName(1)}: the disk returned EIO`,
      );
      rig.close(storage);
    });
  }

  test("closing completes even if the disk fails meanwhile", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.fault = ({ kind }) => (kind === "sync" ? "EIO" : null);
    storage.persist({ entries: [entry(1, 1)], hardState: hardStateOf(1, 1) }, () => undefined);
    let closedCount = 0;
    storage.close(() => (closedCount += 1));
    rig.run();
    expect([rig.fatal.length, closedCount]).toEqual([1, 1]);
  });

  test("data left in the page cache by a failed fsync is made durable when it is recovered", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: [entry(1, 1)] });
    rig.fault = ({ kind }) => (kind === "sync" ? "EIO" : null);
    storage.persist({ hardState: hardStateOf(2, 1), entries: [entry(2, 2)] }, () => undefined);
    rig.run();
    expect(rig.fatal).toMatchObject([{ code: "DISK_FAILED" }]);
    // The next process recovers the data from the page cache and relies on it. Then power is lost.
    const next = new StorageFixture(rig);
    const found = next.open().recovered;
    expect(found.entries).toEqual([entry(1, 1), entry(2, 2)]);
    next.disk.crash({ integer: (min) => min });
    expect(new StorageFixture(next).open().recovered).toEqual(found);
  });

  test("recovery deletes the previous snapshot only after the newest one's name is durable", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 9, 1) });
    rig.snapshot(storage, 4, 1, {});
    rig.fault = ({ kind }) => (kind === "sync-directory" ? "EIO" : null);
    storage.writeSnapshotChunk(snapshotChunk(8, 1, { done: true }), () => undefined);
    rig.run();
    expect(rig.disk.isDurable(snapshotName(8))).toBe(false);

    const wasDurable: boolean[] = [];
    rig.fault = ({ kind, path }) => {
      const isDeletion = kind === "remove" && path === snapshotName(4);
      if (isDeletion) wasDurable.push(rig.disk.isDurable(snapshotName(8)));
      return null;
    };
    expect(rig.open().recovered.snapshot?.index).toBe(8);
    expect(wasDurable).toEqual([true]);
  });

  test("a failure at any disk operation of a snapshot is fatal and leaves the log recoverable", () => {
    const runWithFailure = (failAt: number): StorageFixture => {
      const rig = new StorageFixture();
      const storage = rig.open();
      rig.persist(storage, { entries: entries(1, 5, 1) });
      const start = rig.trace.length;
      rig.fault = () => (rig.trace.length - start === failAt ? "EIO" : null);
      let completed = false;
      storage.writeSnapshotChunk(snapshotChunk(3, 1, { done: true }), () => {
        completed = true;
      });
      rig.run();
      if (failAt < 5) expect(completed, `operation ${failAt}`).toBe(false);
      return rig;
    };
    // The five operations are open, write, fsync, rename and directory fsync.
    for (let failAt = 0; failAt < 5; failAt += 1) {
      const rig = runWithFailure(failAt);
      expect(rig.fatal.length, `operation ${failAt}`).toBe(1);
      expect(new StorageFixture(rig).open().recovered.entries.length).toBeGreaterThanOrEqual(2);
    }
    expect(runWithFailure(5).fatal).toEqual([]);
  });

  test("a disk failure during opening is passed to the open callback instead of onFatal", () => {
    const rig = new StorageFixture();
    rig.persist(rig.open(), { entries: entries(1, 5, 1) });
    for (let failAt = 0; ; failAt += 1) {
      const reopened = new StorageFixture(rig);
      reopened.fault = () => (reopened.trace.length === failAt ? "EIO" : null);
      const results: (StorageError | null)[] = [];
      reopened.startOpen((error) => results.push(error));
      reopened.run();
      expect(results.length, `operation ${failAt}`).toBe(1);
      if (results[0] === null) break;
      expect(results[0]?.code).toBe("DISK_FAILED");
      expect(reopened.fatal).toEqual([]);
    }
  });
});

describe("full disk", () => {
  test("on a full disk, writes use the reserve file's space, and storage is not writable until space is freed", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    let index = 0;
    const write = (): boolean => {
      index += 1;
      let done = false;
      const more = { hardState: null, entries: [entry(index, 1, 300)] };
      storage.persist(more, () => {
        done = true;
      });
      rig.run();
      return done;
    };
    expect(write()).toBe(true);
    expect(storage.stats().writable).toBe(true);
    // Limit the disk to its current usage: the active segment, the next segment and the reserve.
    rig.disk.capacityBytes = rig.disk.files().reduce((sum, file) => sum + file.size, 0);
    let written = 1;
    while (write()) written += 1;
    expect(storage.stats().writable).toBe(false);
    expect(rig.fatal).toEqual([]);
    // The writes fill two segments of 4096 bytes and most of the space that deleting the reserve
    // file freed.
    expect(written).toBeGreaterThan(28);
    expect(rig.disk.files().map((file) => file.path)).not.toContain(RESERVE_FILE);

    // Once space is available, the blocked write completes in order and the reserve is recreated.
    rig.disk.capacityBytes += 100_000;
    let attempts = 0;
    while (!storage.stats().writable && attempts < 20) {
      attempts += 1;
      rig.run();
    }
    expect(storage.stats().writable).toBe(true);
    expect(rig.disk.files().map((file) => file.path)).toContain(RESERVE_FILE);
    expect(write()).toBe(true);
    expect(new StorageFixture(rig).open().recovered.entries).toEqual(entries(1, index, 1, 300));
  });

  test("a write blocked on a full disk is retried by ticks alone once space is freed", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 1, 1) });
    rig.disk.capacityBytes = rig.disk.files().reduce((sum, file) => sum + file.size, 0);
    let attempts = 0;
    let done = 0;
    while (attempts === done) {
      attempts += 1;
      const more = { hardState: null, entries: [entry(1 + attempts, 1, 300)] };
      storage.persist(more, () => {
        done += 1;
      });
      rig.run();
    }
    // A blocked follower acknowledges nothing, so its leader sends no more entries and only ticks
    // arrive.
    rig.disk.capacityBytes += 100_000;
    for (let ticks = 0; ticks < 20; ticks += 1) {
      storage.tick();
      rig.run();
    }
    expect(done).toBe(attempts);
    expect(rig.fatal).toEqual([]);
  });

  test("a full disk is detected when preallocating the next segment, while votes can still be written", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.disk.capacityBytes = rig.disk.files().reduce((sum, file) => sum + file.size, 0);
    for (let index = 1; storage.stats().writable && index < 100; index += 1) {
      rig.persist(storage, { entries: [entry(index, 1, 300)] });
    }
    expect(storage.stats().writable).toBe(false);
    expect(rig.disk.files().map((file) => file.path)).toContain(RESERVE_FILE);
    rig.persist(storage, { hardState: hardStateOf(9, 1) });
    expect(new StorageFixture(rig).open().recovered.hardState).toEqual(hardStateOf(9, 1));
  });

  test("a snapshot that waits for disk space does not block WAL writes", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 5, 1) });
    rig.disk.capacityBytes = rig.disk.files().reduce((sum, file) => sum + file.size, 0);
    let done = false;
    const data = new Uint8Array(50_000);
    storage.writeSnapshotChunk(snapshotChunk(3, 1, { data, done: true }), () => {
      done = true;
    });
    rig.run();
    expect(done).toBe(false);
    expect(storage.stats().writable).toBe(false);
    rig.persist(storage, { entries: [entry(6, 1)] });
    rig.disk.capacityBytes += 200_000;
    for (let attempts = 0; attempts < 20; attempts += 1) {
      storage.stats();
      rig.run();
    }
    expect(done).toBe(true);
    expect(storage.stats().writable).toBe(true);
    expect(rig.disk.files().map((file) => file.path)).toContain(snapshotName(3));
  });

  test("a WAL write and a snapshot that run out of space together both complete once space is freed", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 5, 1) });
    rig.disk.capacityBytes = rig.disk.files().reduce((sum, file) => sum + file.size, 0);
    const done: string[] = [];
    const data = new Uint8Array(20_000);
    storage.writeSnapshotChunk(snapshotChunk(3, 1, { data, done: true }), () =>
      done.push("snapshot"),
    );
    const big = { hardState: null, entries: [entry(6, 1, 30_000)] };
    storage.persist(big, () => done.push("entry"));
    rig.run();
    expect(done).toEqual([]);
    rig.disk.capacityBytes += 200_000;
    for (let attempts = 0; attempts < 20; attempts += 1) {
      storage.stats();
      rig.run();
    }
    expect(rig.fatal).toEqual([]);
    expect(done.toSorted()).toEqual(["entry", "snapshot"]);
    expect(storage.stats().writable).toBe(true);
    expect(new StorageFixture(rig).open().recovered.entries).toEqual([
      ...entries(4, 5, 1),
      entry(6, 1, 30_000),
    ]);
  });

  test("recovering from a full disk creates no segment before the newest one is durably started", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 3, 1, 1000) });
    rig.fault = ({ kind, path }) => (kind === "write" && path.endsWith(".tmp") ? "ENOSPC" : null);
    storage.writeSnapshotChunk(snapshotChunk(3, 1), () => undefined);
    while (rig.step());
    expect(storage.stats().writable).toBe(false);

    // This write starts the second segment, and the ticks check for free space in the meantime.
    storage.persist({ hardState: null, entries: [entry(4, 1, 2000)] }, () => undefined);
    for (let ticks = 0; ticks < 4; ticks += 1) rig.tick();
    const crashed = rig.copy();
    // The power loss keeps the names of new files, but not the data that was never synced.
    for (const { path } of crashed.disk.files()) {
      crashed.disk.place(path, crashed.disk.durableContent(path) ?? new Uint8Array(0));
    }
    expect(crashed.open().recovered.entries).toHaveLength(3);
    for (let runs = 0; runs < 3; runs += 1) rig.run();
    expect(storage.stats().writable).toBe(true);
  });

  test("an fsync that fails with ENOSPC is fatal instead of being retried", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.fault = (operation) => (operation.kind === "sync" ? "ENOSPC" : null);
    storage.persist({ hardState: hardStateOf(1, 1), entries: [] }, () => undefined);
    rig.run();
    expect(rig.fatal).toMatchObject([{ code: "DISK_FULL" }]);
  });

  test("opening on a full disk fails with DISK_FULL, and close does not wait for a blocked write", () => {
    const rig = new StorageFixture();
    rig.disk.capacityBytes = 1000;
    expect(rig.openError()).toMatchObject({ code: "DISK_FULL" });
    const waiting = new StorageFixture();
    const storage = waiting.open();
    waiting.disk.capacityBytes = 0;
    storage.persist({ hardState: null, entries: [entry(1, 1, 30_000)] }, () => undefined);
    waiting.run();
    waiting.close(storage);
  });
});

describe("MemoryDisk", () => {
  test("MemoryDisk keeps only synced data and names after a worst-case power loss", () => {
    const tasks: (() => void)[] = [];
    const disk = new MemoryDisk({ schedule: (_, complete) => tasks.push(complete) });
    const run = (): void => {
      while (tasks.length > 0) tasks.shift()!();
    };
    disk.open("a", "create", (_, file) => {
      file!.write([Uint8Array.of(1, 2), Uint8Array.of(3)], 0, () =>
        file!.sync(() =>
          disk.syncDirectory(() => {
            file!.write([Uint8Array.of(9)], 1, () => undefined);
            disk.rename("a", "b", () => undefined);
          }),
        ),
      );
    });
    run();
    expect(disk.files()).toEqual([{ path: "b", size: 3 }]);
    expect([...disk.content("b")]).toEqual([1, 9, 3]);
    expect(disk.pendingCount).toBe(2);
    disk.crash({ integer: (min) => min });
    expect(disk.files()).toEqual([{ path: "a", size: 3 }]);
    expect([...disk.content("a")]).toEqual([1, 2, 3]);
  });

  test("a MemoryDisk crash can tear a write at sector boundaries and cancels its callback", () => {
    const tasks: (() => void)[] = [];
    const disk = new MemoryDisk({ schedule: (_, complete) => tasks.push(complete) });
    const run = (): void => {
      while (tasks.length > 0) tasks.shift()!();
    };
    disk.place("a", new Uint8Array(1536));
    let completed = false;
    disk.open("a", "existing", (_, file) => {
      file!.write([new Uint8Array(1100).fill(7)], 0, () => {
        completed = true;
      });
    });
    tasks.shift()!();
    let sector = 0;
    disk.crash({ integer: () => Number((sector += 1) === 2) });
    run();
    expect(completed).toBe(false);
    const content = disk.content("a");
    expect([content[0], content[511], content[512], content[1023], content[1024]]).toEqual([
      0, 0, 7, 7, 0,
    ]);
  });
});
