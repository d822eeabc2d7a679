/** Tests that the snapshot of a large state needs no large Map, which V8 would rehash at once. */
import { withKnobs } from "@raftarium/knobs";
import { expect, test, vi } from "vitest";
import { fromUtf8 } from "../values/encoding.ts";
import { SnapshotWriter } from "./snapshots.ts";

test("the writer spreads its object ids over bounded Maps, and still finds shared objects", () => {
  const [first, second, third] = [{}, {}, {}];
  const map = new Map<unknown, object>().set("a", first).set(second, third);
  const writer = new SnapshotWriter([map, [first, second, third, map]], 1, () => {});
  const set = vi.spyOn(Map.prototype, "set");
  const chunks = withKnobs({ "segmentedMap.segmentKeysMax": 2 }, () => [...writer]);
  const filled = new Set(set.mock.contexts as Map<unknown, unknown>[]);
  set.mockRestore();
  expect(Array.from(filled, ({ size }) => size)).toEqual([2, 2, 2]);
  expect(chunks.map((chunk) => fromUtf8(chunk))).toEqual([
    "raftarium state 1\n",
    '[[0,["array"]],[1,["map"],["array"]],[2,"a",["object"],["object"],["object"]],[3,[4],[5],[6],[2]]]\n',
  ]);
});
