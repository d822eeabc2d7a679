/** Tests the routes from the list of clients to the nodes. */
import { cross, range, ticks } from "d3-array";
import { expect, test } from "vitest";
import { crossesBox, textBox } from "../boxes.ts";
import { pointAt } from "../lanes.ts";
import { layoutOf } from "../layout.ts";
import { placeLabel, routeFrom } from "./routes.ts";

test.each([3, 5, 7, 9])(
  "with %d nodes, the list of clients is shown, and no route enters it",
  (count) => {
    const nodeIds = range(1, count + 1);
    for (const [width, height] of cross([721, 780, 947, 1066], [400, 550])) {
      const layout = layoutOf(nodeIds, { width, height }, true);
      expect(layout.hasColumn).toBe(true);
      const xs = cross(nodeIds, [40, 100, 200]).flatMap(([nodeId, y]) => {
        const route = routeFrom({ ...layout.clients, y }, layout, nodeId)!;
        return ticks(0, 1, 50).map((fraction) => pointAt(route, fraction).x);
      });
      expect(Math.min(...xs)).toBeGreaterThan(layout.clients.x - 8);
    }
  },
);

test.each([
  ["in a lesson", { width: 980, height: 200, isUnlabeled: true }],
  ["on a phone", { width: 390, height: 300 }],
  ["on a laptop", { width: 1011, height: 346 }],
])("%s, no link crosses the label of a route", (_, size) => {
  const crossed = cross(range(2, 10), range(1, 10)).filter(([count, nodeId]) => {
    const layout = layoutOf(range(1, count + 1), size);
    const route = routeFrom(layout.clients, layout, nodeId);
    const at = route === null ? undefined : placeLabel(layout, route);
    if (at === undefined) return false;
    const box = textBox({ ...at, text: "client" });
    const nodes = [...layout.positions.values()];
    return cross(nodes, nodes).some(([from, to]) => from !== to && crossesBox(from, to, box, 0));
  });
  expect(crossed).toEqual([]);
});
