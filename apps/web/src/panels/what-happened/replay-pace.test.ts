/** Tests the pace at which a line is replayed. */
import { EMPTY_VIEW } from "@raftarium/observer";
import { clusterOf, message } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import type { PlaybackTimeMapping } from "../../state/player.ts";
import { replayPace } from "./replay-pace.ts";

const SECOND = 1_000_000;
/** A hop takes 0.3 s at this speed. */
const SLOW = { ...EMPTY_VIEW, speed: 0.05 };

/** Returns for how many seconds a replay shows the part of the run between two times in seconds. */
function secondsShown(pace: PlaybackTimeMapping, from: number, to: number): number {
  const shown = Array.from({ length: 6000 }, (_, at) => pace(at * 10_000));
  return shown.filter((us) => us !== null && us >= from * SECOND && us < to * SECOND).length / 100;
}

test("the replay of an election fast-forwards the timeout and stretches the voting", () => {
  const momentsUs = [16 * SECOND, 16.6 * SECOND, 17.2 * SECOND];
  const pace = replayPace(SLOW, { momentsUs, waitFromUs: 10 * SECOND });
  expect(pace(0)).toBe(10 * SECOND);
  expect(secondsShown(pace, 10, 16)).toBeLessThan(1.5);
  expect(secondsShown(pace, 16, 17.2)).toBeCloseTo(6, 1);
  expect(pace(11 * SECOND)).toBeNull();
});

test("the replay of a write skips the minute for which it was blocked", () => {
  const pace = replayPace(SLOW, { momentsUs: [10 * SECOND, 70 * SECOND] });
  expect(secondsShown(pace, 11, 69)).toBeCloseTo(1, 1);
});

test("the replay of a run at real time gives each measured hop the same time", () => {
  const received = { kind: "message-received", ...message(1, 2), sentAtUs: SECOND } as const;
  const view = clusterOf(2, [[2, received, SECOND + 1000]]);
  const pace = replayPace(view, { momentsUs: [SECOND, SECOND + 2000] });
  expect(secondsShown(pace, 1, 1.002)).toBeCloseTo(3, 1);
});
