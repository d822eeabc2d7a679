/** Converts timestamps of any size to numbers while preserving their order. */

/** A timestamp, which must be a bigint if it is not a safe integer. */
export type Timestamp = number | bigint;

export interface TimeMapping {
  of(time: Timestamp): number;
  /** Describes to the user how the timestamps were converted. Empty if they are unchanged. */
  readonly note: string;
}

/**
 * Chooses how to convert a history's timestamps to doubles. Doubles are exact up to 2^53, which is
 * 104 days in nanoseconds. Larger timestamps, such as Unix times, are made relative to the
 * earliest. If their span is still too large, each is replaced by its rank.
 * @param all every timestamp that will be converted.
 */
export function createTimeMapping(all: readonly Timestamp[]): TimeMapping {
  let [min, max] = [all[0] ?? 0, all[0] ?? 0];
  for (const time of all) {
    if (time < min) min = time;
    if (time > max) max = time;
  }
  if (isSafe(min) && isSafe(max)) return { of: Number, note: "" };
  const earliest = BigInt(min);
  if (isSafe(BigInt(max) - earliest)) {
    const note = `times are relative to the earliest, ${earliest}`;
    return { of: (time) => Number(BigInt(time) - earliest), note };
  }
  const sorted = [...new Set(all.map(BigInt))].toSorted((left, right) => (left < right ? -1 : 1));
  const ranks = new Map(sorted.map((time, rank) => [time, rank]));
  const note = "times are too far apart to display, so they are replaced by their ranks";
  return { of: (time) => ranks.get(BigInt(time))!, note };
}

function isSafe(time: Timestamp): boolean {
  return time >= Number.MIN_SAFE_INTEGER && time <= Number.MAX_SAFE_INTEGER;
}
