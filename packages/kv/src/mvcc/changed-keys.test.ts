/** Tests that the index of changed keys frees compacted revisions. */
import { expect, test } from "vitest";
import { ChangedKeys } from "./changed-keys.ts";

test("dropping many revisions frees their keys, and keeps those of later revisions", () => {
  const changed = new ChangedKeys(1);
  for (const revision of [1, 1999, 2000]) changed.add(revision, Uint8Array.of(7), 0);
  changed.dropBefore(2000);
  const counts = [1, 1999, 2000].map((revision) => [...changed.keysAt(revision)].length);
  expect(counts).toEqual([0, 0, 1]);
});
