/** Formats durations and sizes for people. */

/** Formats a rounded duration, such as "0.4 ms", "410 ms" or "12.3 s". */
export function formatDuration(ms: number): string {
  const rounded = Number(ms.toFixed(ms < 10 ? 1 : 0));
  return rounded < 1000 ? `${rounded} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Formats a point on a time axis, which must differ from its neighbors, such as "1.25 ms". */
export function formatNanoseconds(ns: number): string {
  return ns === 0 ? "0" : formatScaled(ns, 1000, ["ns", "µs", "ms", "s"], 3);
}

/** Formats a size, such as "512 B" or "1.5 MiB". The base 1000 gives decimal units, such as "41 kB". */
export function formatSize(bytes: number, base: 1000 | 1024 = 1024): string {
  const units = base === 1024 ? ["B", "KiB", "MiB", "GiB", "TiB"] : ["B", "kB", "MB", "GB", "TB"];
  return formatScaled(bytes, base, units, 1);
}

/** Chooses the largest unit that does not exceed the value, and omits trailing zeros. */
function formatScaled(value: number, base: number, units: string[], decimals: number): string {
  const power = units.findLastIndex((_, at) => at === 0 || Math.abs(value) >= base ** at);
  return `${Number((value / base ** power).toFixed(decimals))} ${units[power]}`;
}
