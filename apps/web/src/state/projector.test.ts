/** Tests for seeking and playback in a recording. */
import { EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import { beforeEach, expect, test } from "vitest";
import { createProjector, type Projector } from "./projector.ts";

/** Simulates decompression: the stub playback returns null for this many polls of a moment. */
let unpackedAfter = 0;
let projector: Projector;
beforeEach(() => {
  unpackedAfter = 0;
  let askedUs = -1;
  let asked = 0;
  projector = createProjector({
    at(timeUs): ClusterView | null {
      asked = timeUs === askedUs ? asked + 1 : 0;
      askedUs = timeUs;
      return asked < unpackedAfter ? null : { ...EMPTY_VIEW, timeUs };
    },
  });
});

const shown = () => {
  const now = projector.shown();
  return now === null ? null : [now.timeUs, now.view.timeUs];
};

test("seeking to an available moment shows it immediately and stays paused", () => {
  expect(shown()).toBeNull();
  projector.seek(500);
  expect(shown()).toEqual([500, 500]);
  projector.advance(1000, 9000);
  projector.advance(2000, 9000);
  expect(shown()).toEqual([500, 500]);
  projector.leave();
  expect(shown()).toBeNull();
});

test("the previous view stays until a chunk is decompressed, and scrubbing shows intermediate views", () => {
  projector.seek(100);
  unpackedAfter = 2;
  projector.seek(200);
  expect(shown()).toEqual([200, 100]);
  // Further seeks arrive while one is pending. The pending one is shown first.
  projector.seek(300);
  projector.seek(400);
  expect(shown()).toEqual([400, 200]);
  for (let frame = 0; frame < 3; frame += 1) projector.advance(frame, 9000);
  expect(shown()).toEqual([400, 400]);
});

test("playback runs at the original speed until it is paused or reaches the end", () => {
  projector.seek(10_000);
  projector.play();
  projector.advance(700, 90_000);
  expect(shown()).toEqual([10_000, 10_000]);
  projector.advance(730, 90_000);
  expect(shown()).toEqual([40_000, 40_000]);
  projector.pause();
  projector.advance(760, 90_000);
  expect(shown()).toEqual([40_000, 40_000]);
  projector.play();
  projector.advance(800, 90_000);
  projector.advance(900, 90_000);
  expect(shown()).toEqual([90_000, 90_000]);
  expect(projector.isPlaying()).toBe(false);
});

test("playback runs more slowly at a reduced rate", () => {
  projector.load({ at: (timeUs) => ({ ...EMPTY_VIEW, timeUs }) }, 0.1);
  projector.seek(10_000);
  projector.play();
  projector.advance(700, 90_000);
  projector.advance(730, 90_000);
  expect(shown()).toEqual([13_000, 13_000]);
});
