/** Tests to which voters a leader whose clock is wrong hands over, and how often. */
import { expect, test } from "vitest";
import { ClockHandovers } from "./clock-handovers.ts";
import { CLOCK_TOLERANCE_MS, findAgreeingVoters } from "./clock.ts";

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
  return { node, apply, start: () => handovers.start([2], () => true) };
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

test("the voters that contradict the leader agree within the tolerance and a round trip", () => {
  const configuration = { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} };
  const find = (...offsetsMs: number[]) =>
    findAgreeingVoters(configuration, new Map(offsetsMs.map((ms, at) => [at + 1, ms])), 10);
  expect(find(0, 5000, 5010 + CLOCK_TOLERANCE_MS)).toEqual([2, 3]);
  expect(find(0, 5000, 5011 + CLOCK_TOLERANCE_MS)).toEqual([]);
  expect(find(0, 0, 5000)).toEqual([]);
});
