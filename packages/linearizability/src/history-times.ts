/** Converts timestamps of any size to numbers while preserving their order. */

export interface TimeMapping {
  of(time: bigint): number;
  /** Describes to the user how the timestamps were converted. Empty if they are unchanged. */
  readonly note: string;
}

/**
 * Chooses how to convert a history's timestamps to doubles. Doubles are exact up to 2^53, which is
 * 104 days in nanoseconds. Larger timestamps, such as Unix times, are made relative to the
 * earliest. If their span is still too large, each is replaced by its rank.
 * @param all every timestamp that will be converted.
 */
export function createTimeMapping(all: readonly bigint[]): TimeMapping {
  let [min, max] = [all[0] ?? 0n, all[0] ?? 0n];
  for (const time of all) {
    if (time < min) min = time;
    if (time > max) max = time;
  }
  if (isSafe(min) && isSafe(max)) return { of: Number, note: "" };
  if (isSafe(max - min)) {
    const note = `times are relative to the earliest, ${min}`;
    return { of: (time) => Number(time - min), note };
  }
  const sorted = [...new Set(all)].toSorted((left, right) => (left < right ? -1 : 1));
  const ranks = new Map(sorted.map((time, rank) => [time, rank]));
  const note = "times are too far apart to display, so they are replaced by their ranks";
  return { of: (time) => ranks.get(time)!, note };
}

function isSafe(time: bigint): boolean {
  return time >= Number.MIN_SAFE_INTEGER && time <= Number.MAX_SAFE_INTEGER;
}
