/** Tests scene layout, lanes, message animation, partition walls, timers and SVG output. */
import { describe, expect, test } from "vitest";
import { BLANK_SUMMARY, linkKey, type ClusterView, type LinkView } from "@raftarium/observer";
import { clusterOf, cut, health, killed, links, message } from "@raftarium/observer/testing";
import { nodeLabel } from "@raftarium/narration";
import { pairs } from "d3-array";
import type { Layout, NodePosition } from "./types.ts";
import {
  angleAt,
  laneOf,
  formatLatency,
  layoutOf,
  motionOf,
  pointAt,
  sceneOf,
  shapeOf,
  stageOf,
  timerRemaining,
  svgOf,
  DARK,
} from "./index.ts";
import { toSvg } from "./testing/svg.ts";

const SIZE = { width: 900, height: 560 };
const OPTIONS = { expectedFlightUs: 100_000, marksMax: 100 };
const HEARTBEAT = { ...BLANK_SUMMARY, term: 1 };

const PHONE = { width: 390, height: 440 };
const FRAME_HEIGHT = 240;

interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

/** Returns the approximate bounding boxes of a node's label and of its disc. */
function nameBox({ nodeId, x, y, labelSide }: NodePosition, { timerRadius }: Layout) {
  const disc = { left: x - timerRadius, right: x + timerRadius, top: y - timerRadius };
  const box: Record<NodePosition["labelSide"], Box> = {
    below: { left: x - 40, right: x + 40, top: y + timerRadius + 6, bottom: y + timerRadius + 48 },
    above: { left: x - 40, right: x + 40, top: y - timerRadius - 54, bottom: y - timerRadius - 6 },
    left: { left: x - timerRadius - 110, right: x - timerRadius - 8, top: y - 22, bottom: y + 22 },
    right: { left: x + timerRadius + 8, right: x + timerRadius + 110, top: y - 22, bottom: y + 22 },
  };
  return { nodeId, box: box[labelSide], disc: { ...disc, bottom: y + timerRadius } };
}

function overlaps(a: Box, b: Box): boolean {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

describe("ring layout", () => {
  for (let count = 1; count <= 9; count += 1) {
    for (const size of [SIZE, { width: 390, height: 430 }, { width: 1400, height: 760 }]) {
      test(`${count} nodes do not overlap and fit on a stage of ${size.width}x${size.height}`, () => {
        const ids = Array.from({ length: count }, (_, at) => at + 1);
        const { positions, timerRadius } = layoutOf(ids, size);
        expect(positions.size).toBe(count);
        for (const a of positions.values()) {
          expect(a.x - timerRadius).toBeGreaterThanOrEqual(0);
          expect(a.x + timerRadius).toBeLessThanOrEqual(size.width);
          expect(a.y - timerRadius).toBeGreaterThanOrEqual(0);
          expect(a.y + timerRadius).toBeLessThanOrEqual(size.height);
          for (const b of positions.values()) {
            if (a === b) continue;
            expect(Math.hypot(a.x - b.x, a.y - b.y)).toBeGreaterThan(2 * timerRadius);
          }
        }
      });
    }
  }

  // The smallest drawing heights, as in an iframe or on a projector.
  const low = [
    { width: 984, height: 314 },
    { width: 640, height: FRAME_HEIGHT },
  ];
  // On a phone, the web UI makes the cluster drawing taller for more than five nodes. Iframes with
  // more than six nodes are at least 314 pixels high.
  for (const size of [
    { width: 947, height: 434 },
    SIZE,
    { width: 1400, height: 760 },
    PHONE,
    ...low,
  ]) {
    test(`node labels overlap no other node or label on a stage of ${size.width}x${size.height}`, () => {
      const most = size.height === FRAME_HEIGHT ? 8 : 9;
      for (let count = 1; count <= most; count += 1) {
        const ids = Array.from({ length: count }, (_, at) => at + 1);
        const height = size === PHONE && count > 5 ? 560 : size.height;
        const tall = { ...size, height: count > 6 ? Math.max(height, 314) : height };
        const layout = layoutOf(ids, tall);
        const boxes = [...layout.positions.values()].map((position) => nameBox(position, layout));
        for (const { box, nodeId } of boxes) {
          for (const other of boxes) {
            if (other.nodeId === nodeId) continue;
            const pair = `of ${count}: ${nodeId} and ${other.nodeId}`;
            expect(overlaps(box, other.box), `names ${pair}`).toBe(false);
            expect(overlaps(box, other.disc), `name and node ${pair}`).toBe(false);
          }
        }
      }
    });
  }

  test("the ring of nodes spans more than half the width of a drawing of small height", () => {
    const { positions } = layoutOf([1, 2, 3, 4, 5], { width: 984, height: 314 });
    const along = [...positions.values()].map(({ x }) => x);
    expect(Math.max(...along) - Math.min(...along)).toBeGreaterThan(984 / 2);
  });

  test("on a screen of 1366 by 768, five nodes use most of the stage, and six keep apart", () => {
    const size = { width: 1011, height: 346 };
    const five = layoutOf([1, 2, 3, 4, 5], size);
    const span = five.positions.get(2)!.x - five.positions.get(5)!.x + 2 * five.timerRadius;
    expect(span).toBeGreaterThan(0.55 * size.width);
    for (const hasClients of [false, true]) {
      const { positions, timerRadius } = layoutOf([1, 2, 3, 4, 5, 6], size, hasClients);
      for (const [a, b] of pairs([...positions.values()]))
        expect(Math.hypot(a.x - b.x, a.y - b.y) - 2 * timerRadius).toBeGreaterThan(80);
    }
  });

  test.each([6, 7])("%i nodes do not overlap beside the clients on a small laptop", (count) => {
    const nodeIds = Array.from({ length: count }, (_, at) => at + 1);
    for (let width = 660; width <= 1020; width += 20) {
      const { positions, timerRadius } = layoutOf(nodeIds, { width, height: 380 }, true);
      for (const [a, b] of pairs([...positions.values()]))
        expect(Math.hypot(a.x - b.x, a.y - b.y), `${width} px`).toBeGreaterThan(2 * timerRadius);
    }
  });

  test("a long node status, such as 'follower, slow clock', fits within the cluster drawing", () => {
    for (const width of [640, 768, 947]) {
      for (const count of [5, 9]) {
        const ids = Array.from({ length: count }, (_, at) => at + 1);
        const { positions, timerRadius } = layoutOf(ids, { width, height: 440 });
        for (const { x, labelSide } of positions.values()) {
          // At a font size of 12 pixels, the label is 115 pixels wide. Beside a node, it starts 14
          // pixels from the timer arc.
          const ends = { right: x + timerRadius + 14 + 115, left: 0, above: x + 58, below: x + 58 };
          expect(ends[labelSide]).toBeLessThan(width);
        }
      }
    }
  });

  test("the first node is placed at the top and the others follow clockwise", () => {
    const { positions, center } = layoutOf([1, 2, 3, 4, 5], SIZE);
    const at = (id: number) => positions.get(id) ?? { x: 0, y: 0 };
    expect(at(1).x).toBeCloseTo(center.x);
    expect(at(2).x).toBeGreaterThan(at(1).x);
    expect(at(5).x).toBeLessThan(at(1).x);
    expect(at(1).y).toBeLessThan(at(2).y);
  });
});

describe("lanes", () => {
  const layout = layoutOf([1, 2, 3], SIZE);

  test("the two directions of a link are drawn as separate lines", () => {
    const forth = laneOf(layout, 1, 2);
    const back = laneOf(layout, 2, 1);
    if (forth === null || back === null) throw new Error("expected both lanes");
    const [a, b] = [pointAt(forth, 0.5), pointAt(back, 0.5)];
    expect(Math.hypot(a.x - b.x, a.y - b.y)).toBeGreaterThan(5);
    expect(Math.cos(angleAt(forth, 0) - angleAt(back, 0))).toBeCloseTo(-1);
  });

  test("a link that is drawn bent has the same endpoints as a straight one", () => {
    const straight = laneOf(layout, 1, 2);
    const bent = laneOf(layout, 1, 2, 30);
    expect(bent?.from).toEqual(straight?.from);
    expect(bent?.to).toEqual(straight?.to);
  });
});

describe("message animation", () => {
  const heartbeat = message(1, 2);
  const flying = { ...heartbeat, sentAtUs: 0 };
  const sent = [1, { kind: "message-sent", ...heartbeat }, 0] as const;
  const arriving = [2, { kind: "message-arriving", ...flying, dueAtUs: 200_000 }, 10] as const;

  function fractionAt(view: ClusterView, timeUs: number): number | null {
    const stage = stageOf(view, SIZE);
    const mark = motionOf(view, timeUs, stage, OPTIONS).messages[0];
    const lane = laneOf(stage.layout, 1, 2);
    if (mark === undefined || lane === null) return null;
    const whole = Math.hypot(lane.to.x - lane.from.x, lane.to.y - lane.from.y);
    return Math.hypot(mark.x - lane.from.x, mark.y - lane.from.y) / whole;
  }

  test("a message's position is interpolated between its send time and its due time", () => {
    const view = clusterOf(3, [sent, arriving]);
    expect(fractionAt(view, 50_000)).toBeCloseTo(0.25);
    expect(fractionAt(view, 150_000)).toBeCloseTo(0.75);
  });

  test("a message uses the expected flight time until its due time is reported", () => {
    expect(fractionAt(clusterOf(3, [sent]), 50_000)).toBeCloseTo(0.5);
  });

  test("a message never overshoots its receiver and is not shown before it is sent", () => {
    const view = clusterOf(3, [sent, arriving]);
    expect(fractionAt(view, 5_000_000)).toBeCloseTo(1);
    expect(fractionAt(view, -1)).toBeNull();
  });

  test("a message on a cut link stops at the barrier that marks the cut", () => {
    const view = clusterOf(3, [sent, arriving, [0, links(cut(1, 2), cut(2, 1)), 20]]);
    expect(fractionAt(view, 190_000)).toBeCloseTo(0.5);
  });

  test("a message to a crashed receiver is crossed out and fades", () => {
    const view = clusterOf(3, [sent, [2, killed, 1]]);
    const stage = stageOf(view, SIZE);
    expect(motionOf(view, 90_000, stage, OPTIONS).messages[0]?.crossed).toBe(false);
    expect(motionOf(view, 300_000, stage, OPTIONS).messages[0]?.crossed).toBe(true);
    expect(motionOf(view, 2_000_000, stage, OPTIONS).messages).toEqual([]);
  });

  test("a very fast message is drawn as a flash of its link, with a latency label only if it is slower than expected", () => {
    const view = clusterOf(3, [sent, [2, { kind: "message-received", ...flying }, 12_000]]);
    const motionWith = (expectedFlightUs: number) =>
      motionOf(view, 50_000, stageOf(view, SIZE), { ...OPTIONS, expectedFlightUs });
    expect(motionWith(400).messages).toEqual([]);
    expect(motionWith(400).pulses).toMatchObject([{ key: "1>2", label: { text: "12 ms" } }]);
    expect(motionWith(9000).pulses).toMatchObject([{ key: "1>2", label: { text: "" } }]);
  });

  test("in a slow-motion replay, a fast message is not a flash and fades as quickly as any other", () => {
    const view = clusterOf(3, [sent, [2, { kind: "message-received", ...flying }, 12_000]]);
    const motionAt = (timeUs: number) =>
      motionOf(view, timeUs, stageOf(view, SIZE), { ...OPTIONS, playbackRate: 0.01 });
    expect(motionAt(view.timeUs)).toMatchObject({ messages: [{ opacity: 1 }], pulses: [] });
    expect(motionAt(view.timeUs + 2000)).toMatchObject({ messages: [], pulses: [] });
  });

  test("messages beyond the marksMax limit are drawn as one flash of their link", () => {
    const many = Array.from({ length: 300 }, (_, at) => {
      return [1, { kind: "message-sent", ...message(1, 2, at + 1) }, at] as const;
    });
    const view = clusterOf(3, many);
    const motion = motionOf(view, 60_000, stageOf(view, SIZE), OPTIONS);
    expect(motion.messages.length).toBe(OPTIONS.marksMax);
    expect(motion.pulses[0]?.count).toBe(200);
    // The messages are still in flight, so their latency is unknown.
    expect(motion.pulses[0]?.label.text).toBe("");
  });

  test("a latency is never formatted as 0.0 ms", () => {
    const labels = [0, 40, 400, 50_000, 1_250_000].map(formatLatency);
    expect(labels).toEqual(["", "under 0.1 ms", "0.4 ms", "50 ms", "1.3 s"]);
  });

  test("each message kind has its own shape, and an append has one notch per entry", () => {
    const append = { ...HEARTBEAT, kind: "append" } as const;
    const notches = (count: number) => shapeOf({ ...append, entryCount: count }).inner;
    expect(notches(3).split("M").length - 1).toBe(3);
    const kinds = ["append", "heartbeat", "vote", "snapshot", "transfer", "read-index"] as const;
    const outlines = kinds.map((kind) => shapeOf({ ...HEARTBEAT, kind, entryCount: 1 }).outline);
    expect(new Set(outlines).size).toBe(kinds.length);
    expect(shapeOf({ ...HEARTBEAT, kind: "pre-vote" }).dashed).toBe(true);
    expect(shapeOf({ ...append, reply: true }).filled).toBe(false);
  });
});

describe("walls", () => {
  const fiveWith = (...faults: readonly LinkView[]) => clusterOf(5, [[0, links(...faults)]]);
  const both = (a: number, b: number) => [cut(a, b), cut(b, a)];

  test("a link that is cut in one direction gets a short barrier, which does not stop messages in the other direction", () => {
    const stage = stageOf(fiveWith(cut(1, 2)), SIZE);
    expect(stage.walls.map((wall) => wall.key)).toEqual(["cut-1-2"]);
    expect(stage.stops.has(linkKey(1, 2))).toBe(true);
    expect(stage.stops.has(linkKey(2, 1))).toBe(false);
  });

  test("an isolated node is drawn behind a single arc-shaped barrier", () => {
    const view = fiveWith(...[1, 2, 3, 5].flatMap((other) => both(4, other)));
    expect(stageOf(view, SIZE).walls.map((wall) => wall.key)).toEqual(["alone-4"]);
  });

  test("on a phone, the barrier of an isolated node passes between it and its neighbors", () => {
    const view = fiveWith(...[1, 2, 3, 5].flatMap((other) => both(4, other)));
    const { walls, nodes, layout } = stageOf(view, { width: 390, height: 275 });
    const distances = walls[0]!.dots.flatMap((dot) =>
      nodes.map(({ x, y }) => Math.hypot(x - dot.x, y - dot.y)),
    );
    expect(Math.min(...distances)).toBeGreaterThan(layout.timerRadius + 2);
  });

  test("a partition into two groups is drawn as one barrier, which stops all messages between the groups", () => {
    const view = fiveWith(...[1, 2].flatMap((a) => [3, 4, 5].flatMap((b) => both(a, b))));
    const stage = stageOf(view, SIZE);
    expect(stage.walls.map((wall) => wall.key)).toEqual(["groups"]);
    expect(stage.stops.size).toBe(12);
    for (const stop of stage.stops.values()) {
      expect(stop).toBeGreaterThan(0);
      expect(stop).toBeLessThan(1);
    }
  });

  test("a partition into three groups is drawn as three barriers, at which the messages stop", () => {
    const groups = [[1, 2], [3, 4], [5]];
    const cuts = groups.flatMap((group) =>
      group.flatMap((a) => [1, 2, 3, 4, 5].filter((b) => !group.includes(b)).map((b) => cut(a, b))),
    );
    const { walls, stops, layout } = stageOf(fiveWith(...cuts), SIZE);
    expect(walls.map(({ key }) => key)).toEqual(["groups-0", "groups-1", "groups-2"]);
    const dots = walls.flatMap((wall) => wall.dots);
    for (const { source, target } of cuts) {
      const { from, to } = laneOf(layout, source, target)!;
      const stop = stops.get(linkKey(source, target))!;
      const [x, y] = [from.x + (to.x - from.x) * stop, from.y + (to.y - from.y) * stop];
      expect(Math.min(...dots.map((dot) => Math.hypot(dot.x - x, dot.y - y)))).toBeLessThan(6);
    }
  });

  test("a partition's label does not overlap the dotted barrier, whichever nodes are partitioned", () => {
    const groups = [[1], [2], [3], [4], [5], [1, 2], [2, 3], [3, 4], [4, 5], [5, 1]];
    for (const size of [SIZE, { width: 390, height: 470 }]) {
      for (const group of groups) {
        const others = [1, 2, 3, 4, 5].filter((nodeId) => !group.includes(nodeId));
        const view = fiveWith(...group.flatMap((a) => others.flatMap((b) => both(a, b))));
        const [wall] = stageOf(view, size).walls;
        const label = wall?.label ?? { x: 0, y: 0, text: "" };
        expect(label.text).toBe("cut off");
        const under = wall?.dots.filter(
          ({ x, y }) => Math.abs(x - label.x) < 22 && y > label.y - 10 && y < label.y + 3,
        );
        expect(under, `${group.join()} cut off at ${size.width}`).toEqual([]);
      }
    }
  });

  test("the barrier that shows a partition crosses no node label, even on a phone", () => {
    for (const half of [1, 2, 3, 4, 5].map((first) => [first, (first % 5) + 1])) {
      const others = [1, 2, 3, 4, 5].filter((id) => !half.includes(id));
      const view = fiveWith(...half.flatMap((a) => others.flatMap((b) => both(a, b))));
      for (const size of [SIZE, { width: 390, height: 440 }]) {
        const { walls, layout } = stageOf(view, size);
        for (const { x, y, nodeId, labelSide } of layout.positions.values()) {
          const middle = y + (layout.timerRadius + 24) * (labelSide === "above" ? -1 : 1);
          const under = walls[0]?.dots.filter(
            (dot) => Math.abs(dot.x - x) < 40 && Math.abs(dot.y - middle) < 22,
          );
          expect(under, `node ${nodeId} at ${size.width}, ${half.join()} apart`).toEqual([]);
        }
      }
    }
  });

  test("in a drawing of small height, a partition's label does not overlap a node label", () => {
    const view = fiveWith(...[1, 2, 4, 5].flatMap((other) => both(3, other)));
    const { walls, layout } = stageOf(view, { width: 888, height: 322 });
    const { x, y, labelSide } = layout.positions.get(3)!;
    expect(labelSide).toBe("right");
    const { x: wordX, y: wordY } = walls[0]!.label!;
    const isBeside = wordX - 22 < x + layout.timerRadius + 50 && wordX + 22 > x;
    expect(isBeside && Math.abs(wordY - y) < 25).toBe(false);
  });

  test("a delayed link is drawn bent and labeled, but without a barrier", () => {
    const slow = { ...cut(1, 2), cut: false, delayMs: 120 };
    const stage = stageOf(fiveWith(slow), SIZE);
    expect(stage.walls).toEqual([]);
    expect(stage.bends.get(linkKey(1, 2))).toBeGreaterThan(0);
    expect(stage.links[0]?.labels[0]?.text).toBe("+120 ms");
  });
});

describe("election timer", () => {
  const timer = { atUs: 0, elapsedTicks: 10, timeoutTicks: 40, tickUs: 1000 };
  const observed = [2, { kind: "timer-changed", timer }, 0] as const;
  const secondOf = (view: ClusterView) => view.nodes[1]!;

  test("the election timer counts down with the ticks and stops at zero", () => {
    const node = secondOf(clusterOf(3, [observed]));
    expect(timerRemaining(node, 0)).toBeCloseTo(0.75);
    expect(timerRemaining(node, 10_000)).toBeCloseTo(0.5);
    expect(timerRemaining(node, 900_000)).toBe(0);
  });

  test("an excluded node has no timer and is drawn with a dotted outline", () => {
    const excluded = { kind: "excluded", exclusion: "forgotten" } as const;
    const scene = sceneOf(clusterOf(3, [observed, [2, excluded, 1]]), 1, SIZE, OPTIONS);
    expect(scene.motion.timers).toEqual([]);
    expect(sceneOf(clusterOf(3, [observed]), 1, SIZE, OPTIONS).motion.timers).toHaveLength(1);
    expect(scene.stage.nodes.map((mark) => mark.excluded)).toEqual([false, true, false]);
    expect(toSvg(scene, DARK).match(/class="ring"[^>]*stroke-dasharray="0.5 5.5"/g)).toHaveLength(
      1,
    );
  });

  test("the election timer of a paused node does not advance", () => {
    const node = secondOf(clusterOf(3, [observed, [2, health("paused"), 10_000]]));
    expect(timerRemaining(node, 500_000)).toBeCloseTo(0.5);
  });
});

test("SVG output has at most three decimals and escapes untrusted text", () => {
  const svg = toSvg(sceneOf(clusterOf(5), 0, SIZE, OPTIONS), DARK);
  expect(svg).not.toMatch(/\d\.\d{4}/);
  const hostile = clusterOf(2, [[1, health("crashed", { cause: '<b>&"' }), 1]]);
  const written = toSvg(sceneOf(hostile, 1, SIZE, OPTIONS), DARK);
  expect(written).toContain("&lt;b>&amp;&quot;");
});

test("SVG output escapes characters that XML forbids and isolates right-to-left text", () => {
  const font = { size: 10, family: "sans", weight: 400 } as const;
  const svg = svgOf(SIZE, DARK, (pen) =>
    pen.text("words", { x: 1, y: 1 }, "a\u001b[2J\uffff\ud800 < שלום = 1", font, { fill: "red" }),
  );
  expect(svg).toContain(">a\\u{1b}[2J\\u{ffff}\\u{d800} &lt; \u2068שלום\u2069 = 1</text>");
});

test("an unobserved node shows no term, and a crashed node keeps its last one", () => {
  const view = clusterOf(
    [{ term: 3 }],
    [
      [1, killed],
      [2, health("silent")],
    ],
  );
  const svg = toSvg(sceneOf(view, view.timeUs, SIZE, OPTIONS), DARK);
  expect(svg.match(/term \d/g)).toEqual(["term 3"]);
  expect(view.nodes.map((node) => nodeLabel(node).includes("term"))).toEqual([true, false]);
});
