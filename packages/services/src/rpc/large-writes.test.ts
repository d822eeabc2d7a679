/** Tests how a leader limits large writes once they time out. */
import { expect, test } from "vitest";
import { LargeWriteWindow } from "./large-writes.ts";

const BYTES = 200_000;

function createRig() {
  const clock = { nowMs: 0 };
  const host = { loop: { nowMs: () => clock.nowMs }, requestTimeoutMs: () => 5000 };
  const window = new LargeWriteWindow(host as never);
  /** Proposes as many of 100 writes as are admitted, and ends them later. Returns their number. */
  function runRound(commitMs: number, isApplied = true): number {
    const ends = Array.from({ length: 100 }, () => window.admit(BYTES)).filter(
      (end) => end !== null,
    );
    clock.nowMs += commitMs;
    window.admit(BYTES)?.(false);
    for (const end of ends) end(isApplied);
    return ends.length;
  }
  return { clock, window, runRound };
}

test("large writes are not limited while they commit within the request timeout", () => {
  const { runRound } = createRig();
  expect([5000, 5000].map((ms) => runRound(ms))).toEqual([100, 100]);
});

test("after a timeout, the window holds one write, and doubles only while writes are prompt", () => {
  const { runRound } = createRig();
  const counts = [5001, 1600, 10, 10, 1600, 10].map((ms) => runRound(ms));
  expect(counts).toEqual([100, 1, 1, 2, 4, 4]);
});

test("refused writes do not widen the window", () => {
  const { runRound } = createRig();
  expect([5001, 0, 0].map((ms) => runRound(ms, false))).toEqual([100, 1, 1]);
});

test("a small write never waits", () => {
  const { clock, window } = createRig();
  window.admit(BYTES);
  clock.nowMs = 5001;
  expect(window.admit(BYTES)).toBeNull();
  expect(window.admit(16_000)).not.toBeNull();
});
