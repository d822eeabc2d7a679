/** Tests a received snapshot that replaces a longer, conflicting log, with a crash at each step. */
import { expect, test } from "vitest";
import {
  beginWriteHistory,
  checkRecovery,
  checkRecoveryIsDurable,
  persist,
  snapshot,
} from "../testing/reference-model.ts";
import { StorageFixture, entries, hardStateOf, metadata } from "../testing/rig.ts";

const CRASHES: Record<string, (rig: StorageFixture) => void> = {
  "a killed process": ({ disk }) => disk.kill(),
  "a power loss": ({ disk }) => disk.crash({ integer: (min) => min }),
};

test.each(Object.entries(CRASHES))(
  "%s at any step recovers the old log or the snapshot, and keeps later entries",
  (_name, crash) => {
    const rig = new StorageFixture();
    const storage = rig.open();
    const history = beginWriteHistory(storage.recovered);
    // All writes are pending at once, and the old log spans several segments.
    persist(hardStateOf(1, 3), entries(1, 5, 1, 700))(storage, history);
    persist(hardStateOf(2, null), entries(6, 9, 1, 700))(storage, history);
    snapshot("received", 4, 2)(storage, history);
    persist(null, entries(5, 6, 2))(storage, history);
    const recoveredStates = new Set<string>();
    while (rig.step()) {
      const crashed = rig.copy();
      crash(crashed);
      const label = `operation ${rig.completed}`;
      checkRecoveryIsDurable(crashed.copy(), label);
      const { recovered } = checkRecovery(crashed, history, label);
      recoveredStates.add(`${recovered.snapshot?.index ?? 0} + ${recovered.entries.length}`);
    }
    expect([...recoveredStates]).toEqual(expect.arrayContaining(["0 + 9", "4 + 0", "4 + 2"]));
  },
);

test("a delayed older snapshot leaves a compacted log unchanged", () => {
  const rig = new StorageFixture();
  const storage = rig.open();
  rig.persist(storage, { entries: entries(1, 9, 1) });
  rig.snapshot(storage, 4, 2, { origin: "received" });
  for (const entry of entries(5, 12, 2, 1500)) rig.persist(storage, { entries: [entry] });
  rig.snapshot(storage, 10, 2, { origin: "local" });
  storage.compact(10);
  rig.run();
  // After a restart, the WAL no longer knows the terms of the deleted segments.
  const restarted = rig.copy();
  restarted.snapshot(restarted.open(), 4, 2, { origin: "received" });
  const { recovered } = restarted.copy().open();
  expect(recovered.snapshot).toEqual(metadata(10, 2));
  expect(recovered.entries.map(({ index }) => index)).toEqual([11, 12]);
});
