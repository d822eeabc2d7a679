/** Tests to which voters a leader whose clock is wrong hands over, and how often. */
import { expect, test } from "vitest";
import { ClockHandovers } from "./clock-handovers.ts";
import { CLOCK_TOLERANCE_MS, findBetterClocks } from "./clock.ts";

const MINUTE_MS = 60_000;

function setUp() {
  const node = { clusterMs: 0, isLeading: true };
  const [state, listeners] = [{ timeMs: 0 }, new Set<{ onCommand(): void }>()];
  const ports = { clusterMs: () => node.clusterMs, wallMs: () => 0 };
  const handovers = new ClockHandovers({ state, listeners }, ports, () => node.isLeading);
  /** Applies a command whose time differs from this node's clock by `offsetMs`. */
  const apply = (offsetMs: number): boolean => {
    state.timeMs = offsetMs;
    for (const listener of listeners) listener.onCommand();
    return handovers.isClockWrong;
  };
  /** Hands over to node 2 in term 5 if it may be tried. */
  const start = (ledTerm = 0): boolean => {
    handovers.isClockWrong = true;
    const mayTry = handovers.mayTry(2, ledTerm);
    if (mayTry) handovers.recordAttempt(2, 5);
    return mayTry;
  };
  return { node, apply, start };
}

test("a voter is tried again after a delay that doubles from a minute to an hour", () => {
  const { node, start } = setUp();
  const minutes: number[] = [];
  for (; node.clusterMs < 200 * MINUTE_MS; node.clusterMs += MINUTE_MS) {
    if (start()) minutes.push(node.clusterMs / MINUTE_MS);
  }
  expect(minutes).toEqual([0, 1, 3, 7, 15, 31, 63, 123, 183]);
});

test("a voter is tried again at once after another leader has run a command", () => {
  const { node, apply, start } = setUp();
  const results = [true, true, false, true].map((isLeading) => {
    node.isLeading = isLeading;
    apply(MINUTE_MS);
    return start();
  });
  expect(results).toEqual([true, false, true, false]);
});

test("a clock is wrong from a handover until a command agrees with it within half the tolerance", () => {
  const { apply, start } = setUp();
  const limitMs = CLOCK_TOLERANCE_MS / 2;
  expect(apply(MINUTE_MS)).toBe(false);
  start();
  expect([limitMs + 1, -limitMs - 1, limitMs].map(apply)).toEqual([true, true, false]);
});

test("a voter is tried again at once, with the shortest delay, if it has led since the last attempt", () => {
  const { node, start } = setUp();
  expect([0, 5, 6, 6, 0].map(start)).toEqual([true, false, true, true, false]);
  node.clusterMs = MINUTE_MS;
  expect(start()).toBe(true);
});

const [NEAR, FAR] = [CLOCK_TOLERANCE_MS, 100 * CLOCK_TOLERANCE_MS];

// The offsets are those of the nodes from 2, and node 1 leads.
test.each([
  ["it is behind the time and the other clock", 3, [FAR], FAR, [2]],
  ["it is behind the time within the tolerance", 3, [FAR], NEAR, []],
  ["the time follows the slower of two clocks", 3, [-FAR], -FAR, []],
  ["the other clock is even further behind", 3, [-FAR], FAR, []],
  ["the other clock is less far behind", 3, [FAR], 2 * FAR, [2]],
  ["it has the slowest of three clocks", 3, [2 * FAR, FAR], FAR, [3, 2]],
  ["it has the fastest of three clocks", 3, [-2 * FAR, -FAR], -FAR, [3]],
  ["it has the median", 3, [FAR, -FAR], 0, []],
  ["only the fastest clock has reached the log's time", 3, [3 * FAR, -FAR], FAR, [2]],
  ["a majority agrees behind the log", 3, [-FAR, -FAR - NEAR - 10], 0, [2, 3]],
  ["clocks behind the log disagree beyond a round trip", 3, [-FAR, -FAR - NEAR - 11], 0, []],
  ["only a minority contradicts it", 5, [-FAR, -FAR], -FAR, []],
  ["another voter shares its slow clock", 5, [0, FAR, FAR], FAR, [3, 4]],
])("a leader's successors if %s", (_name, voterCount, othersMs, timeOffsetMs, expected) => {
  const voters = Array.from({ length: voterCount }, (_item, at) => at + 1);
  const configuration = { voters, votersOutgoing: [], learners: [], addresses: {} };
  const offsetsMs = new Map([0, ...othersMs].map((ms, at) => [at + 1, ms]));
  expect(findBetterClocks(configuration, offsetsMs, timeOffsetMs, 10)).toEqual(expected);
});
