/** Tests which snapshot files storage accepts, keeps and closes, and how much I/O they cost. */
import { expect, test, vi } from "vitest";
import { snapshotName } from "../file-names.ts";
import { StorageFixture, entries, metadata, snapshotChunk } from "../testing/rig.ts";
import { BLOCK_DATA_BYTES, BLOCK_PREFIX_BYTES, FOOTER_BYTES } from "./snapshot-format.ts";

const BLOCK = BLOCK_DATA_BYTES.value;
const ignore = (): void => undefined;

function setUp(cluster = "demo") {
  const rig = new StorageFixture();
  const storage = rig.open({ cluster });
  rig.persist(storage, { entries: entries(1, 9, 1) });
  rig.trace.length = 0;
  const isSnapshot = ({ path }: { path: string }): boolean => path.includes("snapshot");
  return {
    rig,
    storage,
    files: () => rig.disk.files().flatMap((file) => (isSnapshot(file) ? [file.path] : [])),
    operations: (kind: string) => rig.trace.filter((one) => one.kind === kind && isSnapshot(one)),
  };
}

test("a snapshot keeps the ids of the cluster and of its members' directories", () => {
  const { rig, storage } = setUp();
  const plain = metadata(4, 1);
  const identities = { clusterId: 77, directories: { 1: 501, 7: 2 ** 40 } };
  const snapshot = { ...plain, configuration: { ...plain.configuration, identities } };
  rig.snapshot(storage, 4, 1, { snapshot });
  expect(rig.copy().open().recovered.snapshot).toEqual(snapshot);
});

test("a snapshot of the same node id in another cluster prevents opening", () => {
  const [own, other] = [setUp(), setUp("other")];
  other.rig.snapshot(other.storage, 4, 1, {});
  own.rig.disk.place(snapshotName(4), other.rig.disk.content(snapshotName(4)));
  expect(own.rig.copy().openError().message).toContain('node 3 of cluster "other"');
});

test("a snapshot that is longer than its footer says prevents opening", () => {
  const { rig, storage } = setUp();
  rig.snapshot(storage, 4, 1, {});
  const bytes = rig.disk.content(snapshotName(4));
  rig.disk.place(snapshotName(4), Uint8Array.of(...bytes, ...bytes.subarray(-FOOTER_BYTES)));
  expect(rig.copy().openError().code).toBe("CORRUPT_SNAPSHOT");
});

test.each([
  [BLOCK, BLOCK],
  [BLOCK + 10, 100],
])("a chunk at offset %i with %i bytes reads only its own block", (offset, length) => {
  const { rig, storage, operations } = setUp();
  rig.snapshot(storage, 4, 1, { data: new Uint8Array(4 * BLOCK) });
  const lengths: unknown[] = [];
  storage.readSnapshotChunk(4, offset, length, (data) => lengths.push(data?.length));
  rig.run();
  expect(lengths).toEqual([length]);
  expect(operations("read")).toMatchObject([{ bytes: BLOCK_PREFIX_BYTES + BLOCK }]);
});

test("a replaced snapshot that no peer reads is deleted", () => {
  const { rig, storage, files } = setUp();
  for (const index of [1, 2]) rig.snapshot(storage, index, 1, {});
  expect(files()).toEqual([snapshotName(2)]);
});

test("abandoned transfers keep one earlier snapshot, and closing leaves no file open", () => {
  const { rig, storage, files, operations } = setUp();
  for (const index of [1, 2, 3, 4]) {
    rig.snapshot(storage, index, 1, {});
    storage.readSnapshotChunk(index, 0, 10, ignore);
  }
  // Another peer reads the current snapshot to its end.
  rig.readSnapshot(storage, 4);
  expect(files()).toEqual([snapshotName(3), snapshotName(4)]);
  storage.writeSnapshotChunk(snapshotChunk(5, 1), ignore);
  rig.close(storage);
  expect(operations("close")).toHaveLength(5);
});

test("diskBytes includes the previous snapshot and an unfinished one", () => {
  const { rig, storage } = setUp();
  const uncountedBytes = (): number =>
    rig.disk.files().reduce((sum, { size }) => sum + size, -storage.stats().diskBytes);
  const before = uncountedBytes();
  rig.snapshot(storage, 1, 1, {});
  storage.readSnapshotChunk(1, 0, 10, ignore);
  rig.snapshot(storage, 2, 1, {});
  storage.writeSnapshotChunk(snapshotChunk(3, 1), ignore);
  rig.run();
  expect(uncountedBytes()).toBe(before);
});

test("a snapshot's file is closed only after the reads in flight", () => {
  const { rig, storage, operations } = setUp();
  rig.snapshot(storage, 1, 1, {});
  storage.readSnapshotChunk(1, 0, 10, ignore);
  rig.snapshot(storage, 2, 1, {});
  // The first read ends a transfer, which discards the snapshot.
  const closedBefore: number[] = [];
  for (const offset of [90, 10]) {
    storage.readSnapshotChunk(1, offset, 10, () => closedBefore.push(operations("close").length));
  }
  rig.run();
  expect([closedBefore, operations("close").length]).toEqual([[0, 0], 1]);
});

test.each([5, 8])("a local snapshot at %i yields to one at 8 that is being installed", (index) => {
  const { rig, storage, files } = setUp();
  storage.writeSnapshotChunk(snapshotChunk(8, 1, { origin: "received", done: true }), ignore);
  rig.snapshot(storage, index, 1, {});
  expect(files()).toEqual([snapshotName(8)]);
  expect(rig.copy().open().recovered.snapshot).toEqual(metadata(8, 1));
});

test("a large snapshot is fsynced once for each MiB", () => {
  const { rig, storage, operations } = setUp();
  const data = new Uint8Array(512 * 1024);
  const syncCounts = [0, 1, 2, 3].map((number) => {
    storage.writeSnapshotChunk(snapshotChunk(4, 1, { offset: number * data.length, data }), ignore);
    rig.run();
    return operations("sync").length;
  });
  expect(syncCounts).toEqual([0, 1, 1, 2]);
});

test("writeSnapshotChunk throws if a chunk leaves a gap in an unfinished snapshot", () => {
  const { rig, storage } = setUp();
  storage.writeSnapshotChunk(snapshotChunk(4, 1), ignore);
  rig.run();
  expect(() => storage.writeSnapshotChunk(snapshotChunk(4, 1, { offset: 101 }), ignore)).toThrow(
    "expected offset 100, got 101",
  );
});

test.each([
  ["received", "waits for space", true],
  ["local", "is refused", false],
] as const)("on a full disk, the last chunk of a %s snapshot %s", (origin, _title, isKept) => {
  const { rig, storage } = setUp();
  storage.writeSnapshotChunk(snapshotChunk(4, 1, { origin }), ignore);
  rig.run();
  rig.disk.capacityBytes = 0;
  const results: unknown[] = [];
  const last = snapshotChunk(4, 1, { origin, offset: 100, done: true });
  storage.writeSnapshotChunk(last, (kept) => results.push(kept));
  rig.run();
  rig.disk.capacityBytes = Infinity;
  for (let round = 0; round < 4; round += 1) rig.run();
  expect(results).toEqual([isKept]);
});

test("the duration of a snapshot's fsync is reported", () => {
  const { rig, storage } = setUp();
  vi.spyOn(rig.disk, "nowUs").mockReturnValueOnce(1000).mockReturnValueOnce(1030);
  const listener = vi.fn<() => void>();
  storage.observeSyncs(listener);
  rig.snapshot(storage, 4, 1, {});
  expect(listener).toHaveBeenCalledWith("snapshot", 30);
});
