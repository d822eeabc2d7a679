/** Tests the drawing of the timeline bar. */
import type { TapeModel } from "@raftarium/observer";
import { scaleLinear } from "d3";
import { createElement } from "react";
import { renderToStaticMarkup } from "react-dom/server";
import { expect, test } from "vitest";
import { TimelineBarDrawing } from "./history-painting.tsx";

test("an outage that ended before the displayed window is not drawn", () => {
  const model = { bands: [], writes: [], kills: [] } as unknown as TapeModel;
  const scale = {
    fromUs: 100,
    nowUs: 200,
    toUs: 200,
    width: 100,
    x: scaleLinear([100, 200], [0, 100]),
  };
  const outages = [
    { fromUs: 10, toUs: 20 },
    { fromUs: 90, toUs: 130 },
  ].map((times) => ({ clientId: "a", cause: { kind: "reset" } as const, ...times }));
  const svg = renderToStaticMarkup(
    createElement(TimelineBarDrawing, { model, scale, cursor: 0, outages }),
  );
  const bars = [...svg.matchAll(/class="outage" x="(\d+)" y="\d+" width="(\d+)"/g)];
  expect(bars.map(([, x, width]) => [x, width])).toEqual([["0", "30"]]);
});
