/** Tests for seeking and playback in a recording. */
import { EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import { beforeEach, expect, test } from "vitest";
import { createPlayer, type Player } from "./player.ts";

/**
 * The stub playback returns null this many times before it returns a cluster view, to simulate a
 * decompression delay.
 */
let pollsUntilReady = 0;
let player: Player;
beforeEach(() => {
  pollsUntilReady = 0;
  let polledUs = -1;
  let polls = 0;
  player = createPlayer({
    at(timeUs): ClusterView | null {
      polls = timeUs === polledUs ? polls + 1 : 0;
      polledUs = timeUs;
      return polls < pollsUntilReady ? null : { ...EMPTY_VIEW, timeUs };
    },
  });
});

const shown = () => {
  const now = player.shown();
  return now === null ? null : [now.timeUs, now.view.timeUs];
};

test("seeking to an available moment shows it immediately and stays paused", () => {
  expect(shown()).toBeNull();
  player.seek(500);
  expect(shown()).toEqual([500, 500]);
  player.advance(1000, 9000);
  player.advance(2000, 9000);
  expect(shown()).toEqual([500, 500]);
  player.leave();
  expect(shown()).toBeNull();
});

test("the previous view stays until a chunk is decompressed, and scrubbing shows intermediate views", () => {
  player.seek(100);
  pollsUntilReady = 2;
  player.seek(200);
  expect(shown()).toEqual([200, 100]);
  // Further seeks arrive while one is pending. The pending one is shown first.
  player.seek(300);
  player.seek(400);
  expect(shown()).toEqual([400, 200]);
  for (let frame = 0; frame < 3; frame += 1) player.advance(frame, 9000);
  expect(shown()).toEqual([400, 400]);
});

test("playback runs at the original speed until it is paused or reaches the end", () => {
  player.seek(10_000);
  player.play();
  player.advance(700, 90_000);
  expect(shown()).toEqual([10_000, 10_000]);
  player.advance(730, 90_000);
  expect(shown()).toEqual([40_000, 40_000]);
  player.pause();
  player.advance(760, 90_000);
  expect(shown()).toEqual([40_000, 40_000]);
  player.play();
  player.advance(800, 90_000);
  player.advance(900, 90_000);
  expect(shown()).toEqual([90_000, 90_000]);
  expect(player.isPlaying()).toBe(false);
});

test("playback runs more slowly at a reduced rate", () => {
  player.load({ at: (timeUs) => ({ ...EMPTY_VIEW, timeUs }) }, 0.1);
  player.seek(10_000);
  player.play();
  player.advance(700, 90_000);
  player.advance(730, 90_000);
  expect(shown()).toEqual([13_000, 13_000]);
});

test("a chosen speed replaces the recorded one, until the past is left", () => {
  player.load({ at: (timeUs) => ({ ...EMPTY_VIEW, timeUs, speed: timeUs < 2000 ? 0.25 : 1 }) });
  player.seek(0);
  player.play();
  player.setSpeed(0.5);
  const timesUs = [0, 1, 2].map((atMs) => (player.advance(atMs, 9000), player.shown()!.timeUs));
  expect(timesUs).toEqual([0, 2000, 2500]);
  player.leave();
  expect(player.speed()).toBeNull();
});
