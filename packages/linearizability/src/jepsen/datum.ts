/** A value in a Jepsen history, parsed from EDN or JSON. Keywords keep their leading colon. */

export type JepsenDatum =
  | null
  | boolean
  | string
  | bigint
  | readonly JepsenDatum[]
  | ReadonlyMap<string, JepsenDatum>;

/** Formats a datum as the text that the checker uses as its key or value. */
export function formatDatum(datum: JepsenDatum): string {
  if (Array.isArray(datum)) return `[${datum.map(formatDatum).join(" ")}]`;
  if (datum === null) return "nil";
  if (typeof datum !== "object") return String(datum);
  const pairs = [...(datum as ReadonlyMap<string, JepsenDatum>)];
  return `{${pairs.map(([name, value]) => `${name} ${formatDatum(value)}`).join(", ")}}`;
}

/** Returns a datum as a name, treating `:read`, `read` and `"read"` alike. */
export function datumToName(datum: JepsenDatum | undefined): string {
  return datum === undefined ? "" : formatDatum(datum).replace(/^:/, "");
}

export function isList(datum: JepsenDatum | undefined): datum is readonly JepsenDatum[] {
  return Array.isArray(datum);
}
