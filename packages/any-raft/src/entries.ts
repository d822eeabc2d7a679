/** Parses the log entries that a program prints: `[2, "x=1"]`, or any struct that has a term. */
import { isFields } from "./events.ts";
import { byNormalizedName, integerOf, textOf } from "./fields.ts";
import type { PrintedEntry } from "./printed-log.ts";

const COMMANDS = ["command", "cmd", "data", "op", "value"];
/** Longest description that fits in the log table of the web UI. */
const DESCRIPTION_MAX = 200;

function describeCommand(value: unknown): string {
  const text = textOf(value);
  return text.length <= DESCRIPTION_MAX ? text : `${text.slice(0, DESCRIPTION_MAX)}…`;
}

export function parseEntry(value: unknown): PrintedEntry {
  if (Array.isArray(value)) {
    const [term, command] = value as readonly unknown[];
    return { term: integerOf(term) ?? 0, description: describeCommand(command) };
  }
  if (!isFields(value)) return { term: integerOf(value) ?? 0, description: "" };
  const fields = byNormalizedName(value);
  const name = COMMANDS.find((each) => fields.has(each));
  const command = name === undefined ? payloadOf(fields) : fields.get(name);
  return { term: integerOf(fields.get("term")) ?? 0, description: describeCommand(command) };
}

/** Returns all fields of an entry except its term and index. */
function payloadOf(fields: ReadonlyMap<string, unknown>): unknown {
  const rest = [...fields].filter(([name]) => name !== "term" && name !== "index");
  return rest.length === 0 ? undefined : Object.fromEntries(rest);
}

export interface PrintedChange {
  /** Index of the first entry in the log, or null if unknown. */
  readonly first: number | null;
  /** Index from which `entries` replaces the log, or null if the log is unchanged. */
  readonly from: number | null;
  readonly entries: readonly PrintedEntry[];
}

/** Extracts the log change from a `state` event. */
export function parseLogChange(event: Readonly<Record<string, unknown>>): PrintedChange {
  const { log } = event;
  const first = integerOf(event["first"]);
  if (!Array.isArray(log)) return { first, from: null, entries: [] };
  const from = integerOf(event["from"]) ?? first ?? 1;
  const entries = log.map(parseEntry);
  // Drop the sentinel entry that some programs keep at index 0.
  if (from < 1)
    return { first: first === null ? null : 1, from: 1, entries: entries.slice(1 - from) };
  return { first, from, entries };
}
