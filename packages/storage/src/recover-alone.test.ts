/** Tests power loss while a surviving node is converted to a single-member cluster. */
import { loggedState, recoverAlone } from "@raftarium/node";
import { expect, test } from "vitest";
import { SeededRng, StorageFixture, entries, hardStateOf } from "./testing/rig.ts";

const members = {
  voters: [1, 2, 3],
  votersOutgoing: [],
  learners: [],
  addresses: { 1: "one:1", 2: "two:1", 3: "three:1" },
};
const survivor = { id: 3, address: "three:1", directoryId: 103, clusterId: 555 };

test("recoverAlone is atomic: after power loss the node has either the old or the new configuration", () => {
  const rig = new StorageFixture();
  rig
    .open()
    .persist({ hardState: hardStateOf(4, 1), entries: entries(1, 9, 4), sync: true }, () => {});
  rig.run();
  const storage = rig.open();
  const write = recoverAlone(storage.recovered, members, survivor);
  const found = new Set<string>();
  let done = false;
  storage.persist({ ...write, sync: true }, () => (done = true));
  for (let seed = 0, hasMore = true; hasMore; seed += 1) {
    const wasDone = done;
    for (const rng of [
      { integer: (min: number) => min },
      new SeededRng(seed),
      new SeededRng(-seed),
    ]) {
      const after = rig.copy();
      after.disk.crash(rng);
      const { hardState, ...rest } = after.open().recovered;
      const { lastIndex, configuration } = loggedState({ hardState, ...rest });
      found.add(`${hardState.term}: ${lastIndex}, ${configuration?.voters.join() ?? "unchanged"}`);
      if (wasDone) expect(lastIndex).toBe(10);
    }
    hasMore = rig.step();
  }
  expect([...found]).toEqual(["4: 9, unchanged", "1004: 10, 3"]);
});
