/** Tests the routes from the list of clients to the nodes. */
import { cross, range, ticks } from "d3-array";
import { expect, test } from "vitest";
import { pointAt } from "../lanes.ts";
import { layoutOf } from "../layout.ts";
import { routeFrom } from "./routes.ts";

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
