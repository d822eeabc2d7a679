import { describe, expect, test } from "vitest";
import { Availability, isMajorityJoined } from "./availability.ts";

describe("a majority is joined", () => {
  const all = [1, 2, 3, 4, 5];
  const everywhere = (): boolean => true;
  const among =
    (...sides: number[][]) =>
    (source: number, target: number): boolean =>
      sides.some((side) => side.includes(source) && side.includes(target));

  test("when enough run and all reach each other", () => {
    expect(isMajorityJoined(5, [1, 3, 5], everywhere)).toBe(true);
    expect(isMajorityJoined(5, [1, 3], everywhere)).toBe(false);
  });

  test("on one side of a cut, and on both of a bridge", () => {
    expect(isMajorityJoined(5, all, among([1, 2], [3, 4, 5]))).toBe(true);
    expect(isMajorityJoined(5, [1, 2, 3, 4], among([1, 2], [3, 4, 5]))).toBe(false);
    expect(isMajorityJoined(5, [1, 2, 3], among([1, 2, 3], [3, 4, 5]))).toBe(true);
    // Each pair of neighbours does, but no three of them all know each other.
    expect(isMajorityJoined(5, all, among([1, 2], [2, 3], [3, 4], [4, 5]))).toBe(false);
  });

  test("only if they reach each other both ways", () => {
    const oneWay = (source: number, target: number): boolean => source > 3 || target <= 3;
    expect(isMajorityJoined(5, all, oneWay)).toBe(true);
    expect(isMajorityJoined(5, [2, 3, 4, 5], oneWay)).toBe(false);
  });
});

describe("the longest time without a write", () => {
  function seen(writes: readonly number[], changes: readonly (readonly [number, boolean])[]) {
    const availability = new Availability();
    for (const atMs of writes) availability.wrote(atMs);
    for (const [atMs, joined] of changes) availability.changed(atMs, joined);
    return availability.summary(1000);
  }

  test("counts only while a majority was joined", () => {
    const { longest, joinedShare } = seen(
      [100, 200, 750, 900],
      [
        [0, true],
        [250, false],
        [700, true],
      ],
    );
    expect(longest).toEqual({ fromMs: 750, lastingMs: 150 });
    expect(joinedShare).toBe(0.55);
  });

  test("goes on over changes that leave a majority, and to the end", () => {
    const { longest, recoveryMs99 } = seen(
      [100],
      [
        [0, true],
        [400, true],
      ],
    );
    expect(longest).toEqual({ fromMs: 100, lastingMs: 900 });
    expect(recoveryMs99).toBe(600);
  });
});
