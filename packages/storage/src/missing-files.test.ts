/** Tests opening a data directory with missing files, or with files of another node or cluster. */
import { describe, expect, test } from "vitest";
import {
  DURABLE_FILE,
  LOCAL_SNAPSHOT_TEMPORARY_FILE,
  RESERVE_FILE,
  snapshotName,
} from "./file-names.ts";
import { StorageFixture, bytesOf, entries } from "./testing/rig.ts";
import {
  FIRST_SEGMENT,
  withThreeEntries,
  withCompactedLog,
  segmentNames,
} from "./testing/directories.ts";

describe("missing files", () => {
  test("storage fails to open if any started WAL segment is missing", () => {
    const rig = withCompactedLog();
    const names = segmentNames(rig);
    expect(names.length).toBeGreaterThan(4);
    // Skip the last segment, which is only preallocated and holds no data.
    for (const name of names.slice(0, -1)) {
      const reopened = new StorageFixture(rig);
      reopened.disk.unplace(name);
      expect(reopened.openError().code, name).toMatch(/SNAPSHOT_GAP|MISSING_LOG|CORRUPT_LOG/);
    }
  });

  test("storage fails to open if the snapshot that precedes a compacted log is missing", () => {
    const rig = withCompactedLog();
    rig.disk.unplace(snapshotName(20));
    expect(new StorageFixture(rig).openError()).toMatchObject({ code: "MISSING_LOG" });
  });

  test("storage fails to open without any WAL segment if another file shows that the directory was used", () => {
    const rig = withCompactedLog();
    for (const name of segmentNames(rig)) rig.disk.unplace(name);
    expect(new StorageFixture(rig).openError()).toMatchObject({ code: "MISSING_LOG" });
    rig.disk.unplace(snapshotName(20));
    expect(new StorageFixture(rig).openError(), "the reserve file shows earlier use").toMatchObject(
      {
        code: "MISSING_LOG",
      },
    );
    rig.disk.unplace(RESERVE_FILE);
    expect(new StorageFixture(rig).openError(), "the durable file shows earlier use").toMatchObject(
      {
        code: "MISSING_LOG",
      },
    );
    rig.disk.unplace(DURABLE_FILE);
    expect(new StorageFixture(rig).open().recovered.entries).toEqual([]);
  });
});

describe("foreign and unknown files", () => {
  test("a WAL or snapshot of another cluster or node fails with FOREIGN_DATA", () => {
    const rig = withThreeEntries();
    const foreign = { code: "FOREIGN_DATA", file: FIRST_SEGMENT };
    expect(new StorageFixture(rig).openError({ cluster: "other" })).toMatchObject(foreign);
    expect(new StorageFixture(rig).openError({ nodeId: 4 })).toMatchObject({
      ...foreign,
      message:
        'cannot open the data directory: expected files of node 4 of cluster "demo", ' +
        'but log-0000000001 belongs to node 3 of cluster "demo"; ' +
        "give each node a data directory of its own, or restore the cluster's name if you changed it",
    });
    const other = new StorageFixture();
    const storage = other.open({ nodeId: 4 });
    other.persist(storage, { entries: entries(1, 4, 1) });
    other.snapshot(storage, 2, 1, {});
    rig.disk.place(snapshotName(2), other.disk.content(snapshotName(2)));
    expect(new StorageFixture(rig).openError()).toMatchObject({
      code: "FOREIGN_DATA",
      file: snapshotName(2),
    });
  });

  test("opening removes storage's temporary files and keeps unknown files", () => {
    const rig = withThreeEntries();
    rig.disk.place(LOCAL_SNAPSHOT_TEMPORARY_FILE, bytesOf(10, 1));
    rig.disk.place("notes.txt", bytesOf(10, 1));
    const reopened = new StorageFixture(rig);
    reopened.open();
    const names = reopened.disk.files().map((file) => file.path);
    expect(names).toContain("notes.txt");
    expect(names).not.toContain(LOCAL_SNAPSHOT_TEMPORARY_FILE);
  });
});
