/** Tests that the stage states a shared link fault once, and labels only the exceptions. */
import type { LinkFault } from "@raftarium/observer";
import { clusterOf, link, links } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { overlapArea, textBox } from "./boxes.ts";
import { commonLinkFault, stageOf } from "./index.ts";

const SHARED = { delayMs: 100, jitterMs: 20, dropRate: 0.05 };
const TEXT = "+100 ms to 120 ms, 5 % lost";

/** Draws nodes whose links have the same fault in both directions, given by the higher id. */
function draw(count: number, faultOf: (higherId: number) => Partial<LinkFault>) {
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  const all = ids.flatMap((a) =>
    ids.filter((b) => b !== a).map((b) => link(a, b, faultOf(Math.max(a, b)))),
  );
  const view = clusterOf(count, [[0, links(...all)]]);
  const marks = stageOf(view, { width: 900, height: 560 }).links;
  return {
    common: commonLinkFault(view),
    labels: marks.flatMap(({ labels }) => labels.map(({ text }) => text)),
    laneCount: marks.flatMap(({ lanes }) => lanes).length,
  };
}

test.each([5, 9])(
  "a partition of %d nodes with a shared fault adds no label and no lane",
  (count) => {
    expect(draw(count, (id) => ({ ...SHARED, cut: id === count }))).toEqual({
      common: `All links: ${TEXT}`,
      labels: [],
      laneCount: 0,
    });
    expect(draw(count, (id) => (id === count ? { cut: true } : SHARED))).toEqual({
      common: `All uncut links: ${TEXT}`,
      labels: [],
      laneCount: 0,
    });
  },
);

test("an exception is labeled once, with only its differences", () => {
  expect(
    draw(9, (id) => (id === 2 ? { dropRate: 0.05, duplicateRate: 0.5 } : SHARED)),
  ).toMatchObject({
    common: `All links, unless labeled: ${TEXT}`,
    labels: ["no delay, 50 % twice"],
  });
});

test("the fault of one node's links is not shared, although they are most links of three nodes", () => {
  expect(draw(3, (id) => (id === 3 ? SHARED : {}))).toEqual({
    common: "",
    labels: [TEXT, TEXT],
    laneCount: 4,
  });
});

test("the labels of links that cross in the middle do not cover each other", () => {
  const lossy = [1, 2, 3, 4].flatMap((id) => [
    link(id, id + 5, { dropRate: 0.5 }),
    link(id + 5, id, { dropRate: 0.5 }),
  ]);
  const stage = stageOf(clusterOf(9, [[0, links(...lossy)]]), { width: 940, height: 360 });
  const boxes = stage.links.flatMap(({ labels }) => labels.map(textBox));
  expect(boxes).toHaveLength(4);
  expect(
    boxes.filter((box, at) => boxes.slice(0, at).some((other) => overlapArea(box, other) > 0)),
  ).toEqual([]);
});
