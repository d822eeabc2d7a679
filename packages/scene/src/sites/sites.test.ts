/** Tests that the outlines, labels and walls of sites fit into the drawing and cover nothing. */
import type { NodeOutcome } from "@raftarium/narration";
import { linkKey, type ClusterView, type LinkView } from "@raftarium/observer";
import { clusterOf, killed } from "@raftarium/observer/testing";
import { cross, range } from "d3-array";
import { polygonContains } from "d3-polygon";
import { describe, expect, test } from "vitest";
import { dotBox, isInsideDrawing, nodeBox, overlapArea, textBox } from "../boxes.ts";
import { lineBox } from "../captions.ts";
import { vectorBetween } from "../geometry.ts";
import { laneOf, pointAt } from "../lanes.ts";
import { LIGHT } from "../palette.ts";
import { sceneOf, type Scene } from "../scene.ts";
import { toSvg } from "../testing/svg.ts";
import type { Box, NodeMark, Point, SiteMark, Size } from "../types.ts";
import { pointsAround } from "./polygons.ts";

/** `pnpm test:slow` multiplies the number of layouts by ten, and so covers them all. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);
const ALL_LAYOUTS = "2+1 2+2+1 1+1+1 2+2 2+1+1 3+2 3+3 2+2+2 4+3 3+2+2 3+3+1".split(" ");
const LAYOUTS = ALL_LAYOUTS.slice(0, 2 * SCALE);
const DESKTOP = { width: 1066, height: 551 };
const CUT = { cut: true, delayMs: 0, jitterMs: 0, dropRate: 0, duplicateRate: 0, messageKinds: [] };

/** Returns the sizes of the web UI's stage, from a phone to 1440x900, with and without the settings. */
function sizesFor(nodeCount: number): readonly Size[] {
  const narrow = [360, 390, 768].map((width) => ({ width, height: nodeCount > 5 ? 600 : 420 }));
  return [
    ...narrow,
    { width: 670, height: 399 },
    { width: 947, height: 399 },
    { width: 780, height: 551 },
    DESKTOP,
  ];
}

function groupsOf(layout: string): number[][] {
  const nodeIds = range(1, 10);
  return layout.split("+").map((count) => nodeIds.splice(0, Number(count)));
}

/** Returns a cluster with sites, in which `side` is cut off from the other nodes. */
function viewOf(groups: readonly number[][], side: readonly number[] = []): ClusterView {
  const nodeIds = groups.flat();
  const links = cross(nodeIds, nodeIds)
    .filter(([source, target]) => side.includes(source) !== side.includes(target))
    .map(([source, target]): [string, LinkView] => [
      linkKey(source, target),
      { ...CUT, source, target },
    ]);
  const sites = { groups: groups.map((group) => ({ nodeIds: group })), roundTripMs: 80 };
  return { ...clusterOf(nodeIds.length), sites, links: new Map(links) };
}

function captionedScene(view: ClusterView, size: Size, value = "10.0.1.5"): Scene {
  const outcomes = view.nodes.map(({ nodeId }): NodeOutcome => ({
    nodeId,
    row: { key: "db/primary", value, isStale: nodeId === view.nodes.length },
    mark: { wordings: ["pear in log, not applied yet", "pear in log", "in log"], tone: "yes" },
  }));
  return sceneOf(view, 0, size, { expectedFlightUs: 0, marksMax: 0 }, outcomes);
}

const captionText = ({ caption = [] }: NodeMark): string => caption.map(({ text }) => text).join();

const outlineOf = ({ corners, radius }: SiteMark): readonly Point[] =>
  pointsAround(corners, radius, 4);

function enclosedBy<Item extends Point>(site: SiteMark, items: readonly Item[]): Item[] {
  const polygon = outlineOf(site).map(({ x, y }): [number, number] => [x, y]);
  return items.filter(({ x, y }) => polygonContains(polygon, [x, y]));
}

function expectNoOverlap({ stage }: Scene, context: string): void {
  const { layout, sites, nodes, walls } = stage;
  const labels = sites.map(({ label }) => label);
  const texts = [
    ...labels,
    ...nodes.flatMap(({ caption = [] }) => caption.map(lineBox)),
    ...walls.flatMap(({ label }) => (label === null ? [] : textBox(label))),
  ];
  const outlines = sites
    .flatMap(outlineOf)
    .map((point): Box => ({ ...point, halfWidth: 0, halfHeight: 0 }));
  const dots = walls.flatMap((wall) => wall.dots.map(dotBox));
  const all = [...texts, ...outlines, ...dots, ...nodes.map((node) => nodeBox(layout, node))];
  const problems = [
    ...all.filter((box) => !isInsideDrawing(layout, box)),
    ...texts.filter((text) => all.some((box) => box !== text && overlapArea(text, box) > 0)),
    ...nodes.filter((node) =>
      dots.some((dot) => vectorBetween(node, dot).length < node.timerRadius),
    ),
  ];
  expect.soft(problems, context).toEqual([]);
}

describe.each(LAYOUTS)("the layout %s", (name) => {
  const groups = groupsOf(name);
  const { length: nodeCount } = groups.flat();

  test("has full labels and no overlap at any size, also with a partition", () => {
    for (const size of sizesFor(nodeCount)) {
      for (const side of [[], ...groups, [2], [2, 3]])
        expectNoOverlap(
          captionedScene(viewOf(groups, side), size),
          `width ${size.width}, side ${side.join()}`,
        );
      const { layout, sites, nodes } = captionedScene(viewOf(groups), size).stage;
      for (const site of sites) {
        const others = sites.filter((other) => other !== site).flatMap(outlineOf);
        expect(enclosedBy(site, [...others, ...sites.map(({ label }) => label)])).toEqual([]);
        expect(enclosedBy(site, nodes).map(({ nodeId }) => nodeId)).toEqual(site.nodeIds);
        expect.soft(site.label.form, `width ${size.width}`).not.toBe("brief");
      }
      expect.soft(captionText(nodes.at(-1)!), `width ${size.width}`).toContain("(stale)");
      // As without sites, a phone has no room for the full captions of more than five nodes.
      const lineCount = nodeCount > 5 && size.width <= 390 ? layout.captionRoom?.lines : 3;
      expect
        .soft(
          nodes.filter(({ caption }) => caption?.length !== lineCount),
          `width ${size.width}`,
        )
        .toEqual([]);
    }
  });

  test("stops the messages of a site that is cut off at a wall between the outlines", () => {
    const side = groups.at(-1)!;
    const { layout, sites, walls, stops } = captionedScene(viewOf(groups, side), DESKTOP).stage;
    const dots = walls.flatMap((wall) => wall.dots);
    expect(sites.flatMap((site) => enclosedBy(site, dots))).toEqual([]);
    for (const [source, target] of [
      [1, nodeCount],
      [nodeCount, 1],
    ] as const) {
      const stop = pointAt(laneOf(layout, source, target)!, stops.get(linkKey(source, target))!);
      expect(Math.min(...dots.map((dot) => vectorBetween(stop, dot).length))).toBeLessThan(10);
    }
  });
});

test.each(["10.0.1.5", "北京"])("five nodes in sites show all of %s on a laptop", (value) => {
  for (const [groups, width] of cross(["3+2", "2+2+1"].map(groupsOf), [721, 947])) {
    const view = viewOf(groups, groups.at(-1));
    const texts = captionedScene(view, { width, height: 409 }, value).stage.nodes.map(captionText);
    for (const text of texts) expect(text).toContain(value);
    expect(texts.at(-1)).toContain(`${value} (stale)`);
  }
});

test("the nodes of a site are adjacent, whatever their ids", () => {
  const groups = [
    [1, 3, 5],
    [2, 4],
  ];
  const { sites, nodes } = captionedScene(viewOf(groups), DESKTOP).stage;
  expect(sites.map((site) => enclosedBy(site, nodes).map(({ nodeId }) => nodeId))).toEqual(groups);
});

test("nine nodes keep their outlines and labels in a drawing that is too small for them", () => {
  const groups = groupsOf("3+3+3");
  const { layout, sites, nodes } = captionedScene(viewOf(groups), {
    width: 320,
    height: 260,
  }).stage;
  expect(sites.map((site) => enclosedBy(site, nodes).map(({ nodeId }) => nodeId))).toEqual(groups);
  expect(sites.filter(({ label }) => !isInsideDrawing(layout, label))).toEqual([]);
});

test("on a laptop, the labels of three sites cover no caption of their nine nodes", () => {
  const size = { width: 1011, height: 322 };
  const { sites, nodes } = captionedScene(viewOf(groupsOf("3+3+3")), size).stage;
  const lines = nodes.flatMap(({ caption = [] }) => caption.map(lineBox));
  expect(lines).toHaveLength(27);
  expect(
    cross(sites, lines, ({ label }, line) => overlapArea(label, line)).filter(Boolean),
  ).toEqual([]);
});

test("a saved picture has the outlines, and says which site crashed or is cut off", () => {
  const { nodes } = clusterOf(5, [[5, killed]]);
  const svg = toSvg(
    captionedScene({ ...viewOf(groupsOf("2+2+1"), [3, 4]), nodes }, DESKTOP),
    LIGHT,
  );
  expect(svg.match(/class="site-outline"/g)).toHaveLength(3);
  const texts = [...svg.matchAll(/class="site-(?:name|status)".*?>(.*?)</g)].map(
    ([, text]) => text,
  );
  expect(texts).toEqual(["Site A", "Site B", "cut off", "Site C", "crashed"]);
});
