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
  /** Hands over to node 2 in term 5 if its turn has come. Returns that turn. */
  const start = (ledTerm = 0, avoidsLeadership = false): string => {
    handovers.isClockWrong = true;
    const turn = handovers.findTurn(2, { ledTerm, avoidsLeadership });
    if (turn === "now") handovers.recordAttempt(2, 5);
    return turn;
  };
  return { node, apply, start };
}

test("a voter's delay grows from a second to an hour, and commands wait only for the first two", () => {
  const { node, start } = setUp();
  const seconds: Record<string, number[]> = { now: [], soon: [], later: [] };
  for (; node.clusterMs < 150 * MINUTE_MS; node.clusterMs += 1000)
    seconds[start()]!.push(node.clusterMs / 1000);
  expect(seconds["now"]).toEqual([0, 1, 5, 21, 85, 341, 1365, 4965, 8565]);
  expect(seconds["soon"]).toEqual([2, 3, 4]);
});

test("a voter that has handed back is not awaited, and is tried again after a minute", () => {
  const { node, start } = setUp();
  expect([start(), start(0, true)]).toEqual(["now", "later"]);
  node.clusterMs = MINUTE_MS - 1;
  expect(start()).toBe("later");
  node.clusterMs = MINUTE_MS;
  expect(start()).toBe("now");
});

test("an attempt is forgotten after a calm minute, or at another leader's command after a minute", () => {
  const { node, apply, start } = setUp();
  const startAt = (seconds: number, isLeading?: boolean): string => {
    [node.clusterMs, node.isLeading] = [1000 * seconds, isLeading ?? true];
    if (isLeading !== undefined) apply(MINUTE_MS);
    return start();
  };
  expect([0, 1, 5, 6, 81, 81].map((seconds) => startAt(seconds))).toEqual([
    "now",
    "now",
    "now",
    "later",
    "now",
    "soon",
  ]);
  for (const seconds of [82, 86, 102]) startAt(seconds);
  expect([startAt(161, false), startAt(162, true), startAt(162, false)]).toEqual([
    "later",
    "later",
    "now",
  ]);
});

test("a clock is wrong from a handover until a command agrees with it within half the tolerance", () => {
  const { apply, start } = setUp();
  const limitMs = CLOCK_TOLERANCE_MS / 2;
  expect(apply(MINUTE_MS)).toBe(false);
  start();
  expect([limitMs + 1, -limitMs - 1, limitMs].map(apply)).toEqual([true, true, false]);
});

test("a voter is tried again at once, with the shortest delay, if it has led since the last attempt", () => {
  const { start } = setUp();
  expect([0, 5, 6, 6, 0].map((ledTerm) => start(ledTerm))).toEqual([
    "now",
    "soon",
    "now",
    "now",
    "soon",
  ]);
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
  ["a majority agrees with the time", 3, [-FAR, -FAR - NEAR - 10], -FAR, [2, 3]],
  ["a majority agrees behind the log", 3, [-FAR, -FAR], 0, []],
  ["its majority is behind the log, unlike a third clock", 3, [0, FAR], FAR, [3]],
  ["its majority is only just behind the log", 3, [0, FAR], 2 * NEAR, []],
  [
    "all clocks are behind the log, and a majority agrees",
    3,
    [-FAR, -FAR - NEAR - 10],
    FAR,
    [2, 3],
  ],
  ["all clocks are behind the log, and disagree", 3, [-FAR, -FAR - NEAR - 11], FAR, []],
  ["another clock is as far from the time", 3, [1.5 * NEAR, FAR], 0.75 * NEAR, []],
  ["only a minority contradicts it", 5, [-FAR, -FAR], -FAR, []],
  ["another voter shares its slow clock", 5, [0, FAR, FAR], FAR, [3, 4]],
])("a leader's successors if %s", (_name, voterCount, othersMs, timeOffsetMs, expected) => {
  const voters = Array.from({ length: voterCount }, (_item, at) => at + 1);
  const configuration = { voters, votersOutgoing: [], learners: [], addresses: {} };
  const offsetsMs = new Map([0, ...othersMs].map((ms, at) => [at + 1, ms]));
  expect(findBetterClocks(configuration, offsetsMs, timeOffsetMs, 10)).toEqual(expected);
});
