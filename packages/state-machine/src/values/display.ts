/** Formats the commands and the state of a defined state machine for the web UI and for reports. */
import { bytesOf, escapeControlCharacters, labelOf, textOf } from "@raftarium/bytes";
import type { StateRow } from "@raftarium/node";
import { decodeOutcome, isRejection } from "./encoding.ts";
import { isObject, objectKindOrNull, type PlainObject } from "./values.ts";

const CHARACTERS_MAX = 120;
const ERROR_CHARACTERS_MAX = 500;

export function shortenError(text: string): string {
  return text.length > ERROR_CHARACTERS_MAX ? `${text.slice(0, ERROR_CHARACTERS_MAX)}…` : text;
}

/** Returns the error that a result encodes, for which a label is too short, or else "". */
export function formatRejection(result: Uint8Array): string {
  try {
    const outcome = isRejection(result) ? decodeOutcome(result) : null;
    if (outcome === null || "value" in outcome) return "";
    return shortenError(`${outcome.rejection.name}: ${outcome.rejection.message}`);
  } catch {
    // A byte-level machine's result need not be JSON.
    return "";
  }
}

/**
 * Formats a value on one line, such as `{add: 2}`. It stops reading the value at the limit, so large
 * and circular values are safe.
 */
export function formatValue(value: unknown): string {
  let text = "";
  for (const piece of piecesOf(value)) {
    text += piece;
    if (text.length <= CHARACTERS_MAX) continue;
    text = `${text.slice(0, CHARACTERS_MAX)}…`;
    break;
  }
  return escapeControlCharacters(text);
}

function* piecesOf(value: unknown): Generator<string, undefined> {
  if (typeof value === "string") return void (yield JSON.stringify(value.slice(0, CHARACTERS_MAX)));
  if (!isObject(value))
    return void (yield `${String(value)}${typeof value === "bigint" ? "n" : ""}`);
  const kind = objectKindOrNull(value);
  if (kind === null) return void (yield Object.prototype.toString.call(value));
  if (kind === "date") return void (yield JSON.stringify(value));
  if (kind === "bytes") return void (yield `Uint8Array(${textOf(value as Uint8Array)})`);
  yield kind === "array" ? "[" : kind === "map" ? "Map {" : kind === "set" ? "Set {" : "{";
  let separator = "";
  for (const [key, item] of entriesOf(value)) {
    yield separator;
    separator = ", ";
    if (kind === "map") {
      yield* piecesOf(key);
      yield " => ";
    } else if (typeof key === "string")
      yield `${/^[\w$]+$/.test(key) ? key : JSON.stringify(key)}: `;
    yield* piecesOf(item);
  }
  yield kind === "array" ? "]" : "}";
}

/** Iterates over a container. The keys of arrays and sets are positions. */
function* entriesOf(value: object): Generator<readonly [unknown, unknown], undefined> {
  const kind = objectKindOrNull(value);
  if (kind === "map") yield* value as Map<unknown, unknown>;
  else if (kind === "array" || kind === "set") {
    let position = 0;
    for (const item of value as Iterable<unknown>) yield [position++, item];
  } else if (kind === "object" || kind === "dictionary") {
    for (const key of Object.keys(value)) yield [key, (value as PlainObject)[key]];
  }
}

/**
 * Returns a row for each field of the state, or for each entry of a field that is a container. The
 * fields take turns, so a large one does not hide the others.
 */
export function stateRowsOf(state: object, rowsMax: number): StateRow[] {
  const rows = new Map<string, string>();
  const fields: Iterator<readonly [string, unknown], undefined>[] = [];
  for (const [key, value] of entriesOf(state)) {
    if (fields.push(fieldRows(keyLabelOf(key), value)) >= rowsMax) break;
  }
  for (const field of fields) {
    if (rows.size >= rowsMax) break;
    const row = field.next().value;
    if (row === undefined) continue;
    rows.set(row[0], formatValue(row[1]));
    fields.push(field);
  }
  return [...rows.keys()].toSorted().map((key) => ({ key, value: rows.get(key)! }));
}

function* fieldRows(
  name: string,
  value: unknown,
): Generator<readonly [string, unknown], undefined> {
  let isEmpty = true;
  for (const [key, item] of isObject(value) ? entriesOf(value) : []) {
    isEmpty = false;
    yield [
      typeof key === "string" ? `${name}.${keyLabelOf(key)}` : `${name}[${keyLabelOf(key)}]`,
      item,
    ];
  }
  if (isEmpty) yield [name, value];
}

function keyLabelOf(key: unknown): string {
  return typeof key === "string" ? labelOf(bytesOf(key), CHARACTERS_MAX) : formatValue(key);
}
