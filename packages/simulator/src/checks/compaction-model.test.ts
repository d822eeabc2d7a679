/** Tests the reference model of MVCC compaction. */
import { expect, test } from "vitest";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import { encodeCompaction, CompactionModel } from "./compaction-model.ts";

test("an MVCC compaction takes effect at its log index, unless its revision is already compacted or in the future", () => {
  const compactions = new CompactionModel();
  const take = (index: number, revision: number, newest: number): void =>
    compactions.apply(index, fingerprintOf(encodeCompaction(revision)), newest);
  take(10, 5, 8);
  take(11, 4, 8);
  take(12, 9, 8);
  compactions.apply(13, 1234, 20);
  take(14, 9, 20);
  expect([9, 10, 13, 14, 15].map((index) => compactions.oldestAt(index))).toEqual([-1, 5, 5, 9, 9]);
});
