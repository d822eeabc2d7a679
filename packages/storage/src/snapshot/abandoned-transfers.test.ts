/** Tests that the snapshots of abandoned transfers do not accumulate. */
import { expect, test } from "vitest";
import { snapshotName } from "../file-names.ts";
import { StorageFixture } from "../testing/rig.ts";

test("after repeated abandoned transfers, only the current and the last sent snapshot remain", () => {
  const rig = new StorageFixture();
  const storage = rig.open();
  const indexes = [10, 20, 30, 40];
  for (const index of indexes) {
    rig.snapshot(storage, index, 1, {});
    storage.readSnapshotChunk(index, 0, 10, () => undefined);
    rig.run();
  }
  const listSnapshots = () =>
    indexes.filter((index) => rig.disk.files().some(({ path }) => path === snapshotName(index)));
  expect(listSnapshots()).toEqual([30, 40]);
  rig.readSnapshot(storage, 30);
  expect(listSnapshots()).toEqual([40]);
});
