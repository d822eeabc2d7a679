/** Tests the size and the quota that a node reports. */
import { DEFAULT_LIMITS } from "@raftarium/kv";
import { expect, test } from "vitest";
import { measureSpace } from "./space.ts";

test.each([
  ["an empty store", [0, 0], [50, 9000], { size: 0, quota: 1000 }],
  ["a small store beside a larger log", [10, 1], [500, 9000], { size: 10, quota: 1000 }],
  ["a full store", [960, 10], [50, 9000], { size: 960, quota: 1000 }],
  ["a full heap", [192, 96], [50, 9000], { size: 192, quota: 200 }],
  ["a full disk that is larger than the quota", [96, 1], [9600, 400], { size: 96, quota: 100 }],
  ["a disk that is smaller than the quota", [10, 1], [50, 450], { size: 50, quota: 500 }],
  ["a full heap on such a disk", [192, 96], [48, 452], { size: 48, quota: 50 }],
] as const)("the quota follows the fullest limit with %s", (_, [bytes, heapBytes], disk, space) => {
  const machine = { usage: () => ({ bytes, heapBytes, additionCount: 0 }) };
  const limits = { ...DEFAULT_LIMITS, quotaBytes: 1000, heapQuotaBytes: 100 };
  expect(measureSpace({ kind: "kv", machine, limits }, disk[0], disk[1])).toEqual(space);
});
