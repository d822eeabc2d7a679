/** Tests the placement of notes and wall labels in the cluster drawing. */
import { clusterOf, cut, links } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { labelBox, nodeBox, overlapArea, textBox } from "./boxes.ts";
import { placeNotes } from "./notes.ts";
import { stageOf } from "./stage.ts";

/** The size of the drawing in a window of 1280x720. */
const SIZE = { width: 947, height: 399 };
const TEXT = "this side reaches 4 of 9; an election needs 5";

function stageWith(groups: readonly (readonly number[])[]) {
  const all = groups.flat();
  const cuts = groups.flatMap((group) =>
    group.flatMap((a) => all.filter((b) => !group.includes(b)).map((b) => cut(a, b))),
  );
  return stageOf(clusterOf(all.length, [[0, links(...cuts)]]), SIZE);
}

function expectNoOverlap(groups: readonly (readonly number[])[], noted: typeof groups): number {
  const stage = stageWith(groups);
  const notes = placeNotes(
    stage,
    noted.map((nodeIds) => ({ nodeIds, text: TEXT })),
  );
  const texts = [
    ...notes.flatMap(({ x, y, lines }) =>
      lines.map((text, at) => ({
        ...textBox({ x, y: y + 4 + 15 * (at - (lines.length - 1) / 2), text }),
        halfWidth: text.length * 3,
        halfHeight: 7,
      })),
    ),
    ...stage.walls.flatMap(({ label }) => (label === null ? [] : [textBox(label)])),
  ];
  const { layout } = stage;
  const nodes = [...layout.positions.values()].flatMap((at) => [
    nodeBox(layout, at),
    labelBox(layout, at),
  ]);
  for (const text of texts) {
    const covered = [...texts, ...nodes].filter(
      (box) => box !== text && overlapArea(text, box) > 0,
    );
    expect(covered, JSON.stringify(groups)).toEqual([]);
  }
  return notes.length;
}

test.each([2, 3, 4, 5, 6, 7, 8, 9])(
  "with %d nodes, the note of every minority finds a free place",
  (count) => {
    for (let first = 0; first < count; first += 1) {
      const ids = Array.from({ length: count }, (_, at) => ((first + at) % count) + 1);
      for (let size = 1; size <= count / 2; size += 1) {
        const minority = ids.slice(0, size);
        expect(expectNoOverlap([minority, ids.slice(size)], [minority]), minority.join()).toBe(1);
      }
    }
  },
);

test("when all nine nodes are isolated, notes and labels that do not fit are omitted instead of overlapping", () => {
  const groups = Array.from({ length: 9 }, (_, at) => [at + 1]);
  expect(expectNoOverlap(groups, groups)).toBeGreaterThan(2);
});
