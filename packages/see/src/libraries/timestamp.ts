/** Parses the timestamp at the start of a log line without using `Date`. */

const TIMESTAMP =
  /(\d{4})[-/](\d{2})[-/](\d{2})[T ](\d{2}):(\d{2}):(\d{2})(?:[.,](\d{1,9}))?(Z|[+-]\d{2}:?\d{2})?/;

/** Returns the number of days since 1970-01-01 in the Gregorian calendar. */
function daysSinceEpoch(year: number, month: number, day: number): number {
  const shifted = month > 2 ? year : year - 1;
  const era = Math.floor(shifted / 400);
  const yearOfEra = shifted - era * 400;
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  const dayOfEra =
    yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

/** Returns a line's timestamp in microseconds, or null. The minutes of a UTC offset are ignored. */
export function parseTimestamp(line: string): number | null {
  const found = TIMESTAMP.exec(line.slice(0, 200));
  if (found === null) return null;
  const [, ...parts] = found;
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = parts.map(Number);
  const fraction = Number((found[7] ?? "").padEnd(6, "0").slice(0, 6));
  const zone = found[8] ?? "Z";
  const zoneHours = zone === "Z" ? 0 : Number(zone.slice(0, 3));
  const hours = daysSinceEpoch(year, month, day) * 24 + hour - zoneHours;
  return ((hours * 60 + minute) * 60 + second) * 1_000_000 + fraction;
}
