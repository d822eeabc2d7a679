/** Tests the quorum check and the outage statistics of a chaos run. */
import { describe, expect, test } from "vitest";
import { Availability, isQuorumConnected } from "./availability.ts";

describe("isQuorumConnected", () => {
  const all = [1, 2, 3, 4, 5];
  const everywhere = (): boolean => true;
  const among =
    (...sides: number[][]) =>
    (source: number, target: number): boolean =>
      sides.some((side) => side.includes(source) && side.includes(target));

  test("a quorum is connected if a majority of hosts are healthy and reach each other", () => {
    expect(isQuorumConnected(5, [1, 3, 5], everywhere)).toBe(true);
    expect(isQuorumConnected(5, [1, 3], everywhere)).toBe(false);
  });

  test("a quorum is connected on the majority side of a partition, even an overlapping one, but not if each host reaches only its neighbors", () => {
    expect(isQuorumConnected(5, all, among([1, 2], [3, 4, 5]))).toBe(true);
    expect(isQuorumConnected(5, [1, 2, 3, 4], among([1, 2], [3, 4, 5]))).toBe(false);
    expect(isQuorumConnected(5, [1, 2, 3], among([1, 2, 3], [3, 4, 5]))).toBe(true);
    // Neighbors reach each other, but no three hosts are fully connected.
    expect(isQuorumConnected(5, all, among([1, 2], [2, 3], [3, 4], [4, 5]))).toBe(false);
  });

  test("a quorum requires connectivity in both directions", () => {
    const oneWay = (source: number, target: number): boolean => source > 3 || target <= 3;
    expect(isQuorumConnected(5, all, oneWay)).toBe(true);
    expect(isQuorumConnected(5, [2, 3, 4, 5], oneWay)).toBe(false);
  });
});

describe("Availability", () => {
  function summarize(writes: readonly number[], changes: readonly (readonly [number, boolean])[]) {
    const availability = new Availability();
    for (const atMs of writes) availability.recordWrite(atMs);
    for (const [atMs, joined] of changes) availability.recordChange(atMs, joined);
    return availability.summary(1000);
  }

  test("the longest outage excludes time during which no quorum was connected", () => {
    const { longest, connectedShare } = summarize(
      [100, 200, 750, 900],
      [
        [0, true],
        [250, false],
        [700, true],
      ],
    );
    expect(longest).toEqual({ fromMs: 750, durationMs: 150 });
    expect(connectedShare).toBe(0.55);
  });

  test("an outage lasts until the end of the run if no write succeeds, even across fault changes that keep the quorum", () => {
    const { longest, recoveryP99Ms } = summarize(
      [100],
      [
        [0, true],
        [400, true],
      ],
    );
    expect(longest).toEqual({ fromMs: 100, durationMs: 900 });
    expect(recoveryP99Ms).toBe(600);
  });
});
