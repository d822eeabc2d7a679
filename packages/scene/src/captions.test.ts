/** Tests that captions are shortened or dropped instead of overlapping. */
import type { NodeOutcome } from "@raftarium/narration";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { dotBox, isInsideDrawing, nodeBox, overlapArea } from "./boxes.ts";
import { lineBox, withCaptions } from "./captions.ts";
import { laneOf, pointAt } from "./lanes.ts";
import { stageOf } from "./stage.ts";
import type { Size, Stage } from "./types.ts";

const LAPTOP = { width: 947, height: 399 };
const SHORT_LAPTOP = { width: 1011, height: 346 };
const PROJECTOR = { width: 1420, height: 690 };
const PHONE = { width: 390, height: 270 };

function captioned(count: number, size: Size, value = "pear", key = "fruit"): Stage {
  const stage = stageOf(clusterOf(count), size);
  const outcomes = stage.nodes.map(({ nodeId }): NodeOutcome => ({
    nodeId,
    behindCount: 12,
    row: { key, value, isStale: true },
    mark: {
      wordings: ["2 PreVotes, needs 5", "2 PreVotes"],
      tally: { has: 2, of: count, needed: 5, half: "" },
    },
  }));
  return withCaptions(stage, outcomes);
}

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])("with %d nodes, no added line covers anything", (count) => {
  for (const size of [LAPTOP, SHORT_LAPTOP, PROJECTOR, PHONE]) {
    const { layout, nodes } = captioned(count, size, "長".repeat(40));
    const lines = nodes.flatMap(({ caption = [] }) => caption);
    for (const line of lines.filter(({ text }) => text !== "follower")) {
      const others = [
        ...nodes.map((node) => nodeBox(layout, node)),
        ...lines.filter((other) => other !== line).map(lineBox),
      ];
      expect(others.filter((box) => overlapArea(box, lineBox(line)) > 0)).toEqual([]);
      expect(isInsideDrawing(layout, lineBox(line))).toBe(true);
    }
  }
});

test("a long value avoids the Symbols button beside the open settings", () => {
  const symbols = { x: 46.5, y: 392.5, halfWidth: 24.5, halfHeight: 12.5 };
  const { nodes } = captioned(3, { width: 721, height: 409 }, "10.0.1.5", "db/primary");
  const lines = nodes.flatMap(({ caption = [] }) => caption);
  expect(lines).toHaveLength(9);
  expect(lines.filter((line) => overlapArea(symbols, lineBox(line)) > 0)).toEqual([]);
});

test("no line is dropped for up to nine nodes on a laptop, or five on a phone", () => {
  for (const [size, countMax] of [
    [LAPTOP, 9],
    [SHORT_LAPTOP, 9],
    [PROJECTOR, 9],
    [PHONE, 5],
  ] as const) {
    for (let count = 1; count <= countMax; count += 1) {
      for (const { caption = [] } of captioned(count, size).nodes) {
        const text = caption
          .toSorted((a, b) => a.y - b.y)
          .map((line) => line.text)
          .join();
        expect(text, `${count} nodes at ${size.width}`).toMatch(
          /behind,(fruit = )?pear \(stale\),2 PreVotes/,
        );
      }
    }
  }
});

test("a caption drops its key before it shortens its value, and always keeps (stale)", () => {
  const listValues = (size: Size, value: string): string[] =>
    captioned(5, size, value, "db/primary").nodes.map(
      ({ caption }) => caption!.find(({ part }) => part === "value")!.text,
    );
  expect(listValues(LAPTOP, "10.0.1.5")).toContain("db/primary = 10.0.1.5 (stale)");
  for (const size of [LAPTOP, PHONE]) {
    for (const text of listValues(size, "10.0.1.5"))
      expect(text).toMatch(/^(db\/primary = )?10\.0\.1\.5 \(stale\)$/);
    for (const text of listValues(size, "長".repeat(40)))
      expect(text).toMatch(/^長+…長+ \(stale\)$/);
  }
});

test("captions are half again as large on a projector as on a laptop", () => {
  const [small, large] = [LAPTOP, PROJECTOR].map(
    (size) => captioned(5, size).nodes[0]!.caption![0]!.size,
  );
  expect(large).toBeGreaterThan(1.5 * small!);
});

test("a leader's long mark keeps its dots, and stays off the path of its messages", () => {
  const mark = {
    wordings: ["pear committed, stored on 5 nodes", "committed"],
    tally: { has: 5, of: 5, needed: 3, half: "" },
  } as const;
  for (const size of [LAPTOP, PROJECTOR]) {
    const { layout, nodes } = withCaptions(stageOf(clusterOf(5), size), [{ nodeId: 2, mark }]);
    const box = lineBox(nodes[1]!.caption!.find(({ tally }) => tally !== undefined)!);
    const path = Array.from({ length: 100 }, (_, at) => pointAt(laneOf(layout, 1, 2)!, at / 100));
    expect(path.filter((point) => overlapArea(dotBox(point), box) > 0)).toEqual([]);
  }
});

test.each([PHONE, { width: 640, height: 272 }])("a long status is not clipped at %o", (size) => {
  const stage = stageOf(clusterOf(5), size);
  const nodes = stage.nodes.map((node) => ({ ...node, word: "follower, slow disk, fast clock" }));
  for (const { caption } of withCaptions({ ...stage, nodes }, []).nodes) {
    expect(caption![0]!.text).toContain("slow disk");
    expect(isInsideDrawing(stage.layout, lineBox(caption![0]!))).toBe(true);
  }
});

test("a mark names the value only if the caption does not", () => {
  const mark = { wordings: ["applied pear"], belowValue: ["applied"] } as const;
  const row = { key: "fruit", value: "pear", isStale: false };
  const { nodes } = withCaptions(stageOf(clusterOf(2), LAPTOP), [
    { nodeId: 1, mark, row },
    { nodeId: 2, mark },
  ]);
  expect(nodes.map(({ caption }) => caption!.slice(1).map(({ text }) => text))).toEqual([
    ["applied", "fruit = pear"],
    ["applied pear"],
  ]);
});
