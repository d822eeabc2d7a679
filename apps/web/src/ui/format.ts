/** Formats times, durations, sizes and ranges for display. */
import { agree } from "@raftarium/bytes";

/** Formats the part of a clock before its seconds, such as "01", or "8:03" after the first hour. */
export function formatClockMinutes(minutes: number): string {
  const withinHour = String(minutes % 60).padStart(2, "0");
  return minutes < 60 ? withinHour : `${Math.floor(minutes / 60)}:${withinHour}`;
}

/** Formats elapsed time, such as "01:24.8" or "8:03:54.8". Negative values are shown as zero. */
export function formatClock(us: number, digitCount = 1): string {
  const wholeUs = Math.max(0, us - (us % 10 ** (6 - digitCount)));
  const minutes = Math.floor(wholeUs / 60e6);
  const seconds = ((wholeUs % 60e6) / 1e6).toFixed(digitCount).padStart(digitCount + 3, "0");
  return `${formatClockMinutes(minutes)}:${seconds}`;
}

/** Formats an approximate age, such as "14 s", "3 min" or "2 h". */
export function formatAge(us: number): string {
  const seconds = Math.max(0, us / 1_000_000);
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3600)} h`;
}

/** Formats a size without rounding, such as "1,024 bytes". */
export function formatExactBytes(bytes: number): string {
  return `${bytes.toLocaleString("en")} ${agree(bytes, "byte")}`;
}

/** Formats an fsync latency, such as "0.6 ms" or "12 ms". */
export function formatFsyncLatency(us: number): string {
  if (us <= 0) return "none yet";
  return us < 10_000 ? `${(us / 1000).toFixed(1)} ms` : `${Math.round(us / 1000)} ms`;
}

/** Formats a range of log indexes as "1 to 9", a single index, or "empty". */
export function formatIndexRange(first: number, last: number): string {
  if (last < first) return "empty";
  return first === last ? String(last) : `${first} to ${last}`;
}

/** Longer indexes, which a restored cluster has, do not fit in a column's heading. */
const INDEX_DIGITS_MAX = 7;

/** Abbreviates a long log index to its last digits, such as "…000042". */
export function formatShortIndex(index: number, digitCount = INDEX_DIGITS_MAX - 1): string {
  const text = String(index);
  return text.length <= INDEX_DIGITS_MAX ? text : `…${text.slice(-digitCount)}`;
}
