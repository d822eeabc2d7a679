/**
 * Parses the events of a Jepsen history, each of which invokes or completes an operation. Three
 * formats are supported:
 *
 *     {:process 0, :type :invoke, :f :write, :value 3, :time 11000000}    history.edn
 *     0	:invoke	:write	3                                                history.txt, and logs
 *     {"process":0,"type":"invoke","f":"write","value":3,"time":11}       JSON lines
 */
import { linesOf } from "@raftarium/bytes";
import { HistoryError } from "../history-file.ts";
import { datumToName, type JepsenDatum } from "./datum.ts";
import { EdnReader } from "./edn.ts";

export interface JepsenEvent {
  readonly line: number;
  readonly process: string;
  readonly type: string;
  /** The name of the operation, such as read, write, cas or txn. */
  readonly f: string;
  readonly value: JepsenDatum;
  /**
   * The key of the register that the operation acts on. Present only if the history's events have a
   * `key` field.
   */
  readonly key?: JepsenDatum;
  readonly time: bigint | null;
}

const TYPES = ["invoke", "ok", "fail", "info"];
const EDN = /^(?:;[^\n]*\n\s*){0,100}[[(]?\s*(?:#[\w.]+)?\{\s*:/;
/** Matches a row of history.txt, optionally after a log prefix such as `INFO  jepsen.util - `. */
const ROW = /^(?:.*\s)?(\S+)\s+:(invoke|ok|fail|info)\s+:?(\S+)(?:\s+(.*))?$/;

/** Detects the format and returns the events, or null if the text is not a Jepsen history. */
export function parseJepsenEvents(text: string): Iterable<JepsenEvent> | null {
  const content = text.trimStart();
  if (EDN.test(content)) return ednEvents(text);
  const [line = ""] = content.split("\n", 1);
  if (/^\{.*"type"\s*:/.test(line) && /"(?:f|process)"\s*:/.test(line)) return jsonEvents(text);
  return ROW.test(line) || /\bjepsen\b/.test(line) ? rowEvents(text) : null;
}

function* ednEvents(text: string): Generator<JepsenEvent> {
  const reader = new EdnReader(text);
  const isList = reader.enter();
  for (;;) {
    if (isList && reader.isAtListEnd()) return;
    const form = reader.next();
    if (form === null) {
      if (isList)
        throw new HistoryError(1, "expected ], got the end of the input: is the file truncated?");
      return;
    }
    if (!(form.datum instanceof Map)) throw new HistoryError(form.line, "expected a map, got none");
    yield eventOf(form.datum as ReadonlyMap<string, JepsenDatum>, form.line, ":");
  }
}

function* jsonEvents(text: string): Generator<JepsenEvent> {
  let line = 0;
  for (const content of linesOf(text)) {
    line += 1;
    if (content.trim() === "") continue;
    let found: unknown;
    try {
      found = JSON.parse(content, datumOf);
    } catch {
      throw new HistoryError(line, "expected one JSON object, got something else");
    }
    if (!(found instanceof Map)) throw new HistoryError(line, "expected one JSON object, got none");
    yield eventOf(found as ReadonlyMap<string, JepsenDatum>, line, "");
  }
}

/** JSON reviver that keeps integers exact, since Unix times in nanoseconds exceed a double. */
function datumOf(_name: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value === "number") {
    const text = context?.source ?? String(value);
    return /^-?\d+$/.test(text) ? BigInt(text) : text;
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return value instanceof Map ? value : new Map(Object.entries(value));
}

function eventOf(
  fields: ReadonlyMap<string, JepsenDatum>,
  line: number,
  colon: string,
): JepsenEvent {
  const get = (name: string): JepsenDatum | undefined => fields.get(`${colon}${name}`);
  const type = datumToName(get("type"));
  if (!TYPES.includes(type)) {
    throw new HistoryError(line, `expected "type" to be invoke, ok, fail or info, got ${type}`);
  }
  const [time, key] = [get("time"), get("key")];
  return {
    line,
    process: datumToName(get("process")),
    type,
    // Elle's histories may omit the name, because all of their operations are transactions.
    f: datumToName(get("f") ?? "txn"),
    value: get("value") ?? null,
    ...(key === undefined || key === null ? {} : { key }),
    time: typeof time === "bigint" ? time : null,
  };
}

function* rowEvents(text: string): Generator<JepsenEvent> {
  let line = 0;
  for (const content of linesOf(text)) {
    line += 1;
    // Skip the lines of a log that are not events.
    const [, process = "", type = "", f = "", rest = ""] = ROW.exec(content.trimEnd()) ?? [];
    if (type === "") continue;
    // Read only the first form, because an error message may follow the value.
    const value = new EdnReader(rest).next()?.datum ?? null;
    yield { line, process, type, f, value, time: null };
  }
}
