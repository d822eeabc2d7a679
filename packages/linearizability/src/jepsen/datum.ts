/** A value in a Jepsen history, parsed from EDN or JSON. Keywords keep their leading colon. */

export type Datum =
  | null
  | boolean
  | string
  | bigint
  | readonly Datum[]
  | ReadonlyMap<string, Datum>;

/** Formats a datum as the text that the checker uses as its key or value. */
export function textOf(datum: Datum): string {
  if (Array.isArray(datum)) return `[${datum.map(textOf).join(" ")}]`;
  if (datum === null) return "nil";
  if (typeof datum !== "object") return String(datum);
  const pairs = [...(datum as ReadonlyMap<string, Datum>)];
  return `{${pairs.map(([name, value]) => `${name} ${textOf(value)}`).join(", ")}}`;
}

/** Returns a datum as a name, treating `:read`, `read` and `"read"` alike. */
export function nameOf(datum: Datum | undefined): string {
  return datum === undefined ? "" : textOf(datum).replace(/^:/, "");
}

export function isList(datum: Datum | undefined): datum is readonly Datum[] {
  return Array.isArray(datum);
}
