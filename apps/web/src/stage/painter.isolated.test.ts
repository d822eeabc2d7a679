/** Tests the painter on a canvas that discards what is drawn. */
import { clusterOf } from "@raftarium/observer/testing";
import type { Palette } from "@raftarium/scene";
import { expect, test, vi } from "vitest";
import { createStagePainter } from "./painter.ts";
import { createStageComputer } from "./use-stage.ts";

// This module reads the page's window when it loads.
vi.mock("../state/ui.ts", () => ({}));
vi.stubGlobal("document", { fonts: { status: "loaded" } });

test("the canvas follows a resized stage without waiting for the next frame", () => {
  const context = new Proxy({}, { get: () => () => {} });
  const fake = { getContext: () => context, style: { setProperty() {} } };
  const canvas = fake as unknown as HTMLCanvasElement;
  const painter = createStagePainter(canvas, createStageComputer());
  const frame = { view: clusterOf(3, []), timeUs: 0, flightUs: 1, playbackRate: 1 };
  painter.resize({ width: 700, height: 600 }, 1);
  painter.draw(frame, {} as Palette, true, null, undefined, []);
  expect(canvas.height).toBe(600);
  painter.resize({ width: 1000, height: 520 }, 1);
  expect(canvas.height).toBe(520);
});
