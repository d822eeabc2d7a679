/** Tests the index of changed keys after as many blocks as weeks of writes fill. */
import { expect, test } from "vitest";
import { ChangedKeys } from "./changed-keys.ts";

test("a revision's keys are found after four million blocks, also behind an oversized key", () => {
  const changed = new ChangedKeys(0);
  const [revision, key] = [2 ** 22, Uint8Array.of(7)];
  for (let earlier = 0; earlier < revision; earlier += 1) {
    changed.add(earlier, key, 0);
    changed.dropBefore(earlier + 1);
  }
  [key, new Uint8Array(200_000), key].forEach((each, order) => changed.add(revision, each, order));
  const [third, second, first] = changed.keysAt(revision);
  expect([first, second, third].map((each) => each?.key.length)).toEqual([1, 200_000, 1]);
});
