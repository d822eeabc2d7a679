/** Parses the log entries that a program prints: `[2, "x=1"]`, or any struct that has a term. */
import { hashOfText } from "@raftarium/checker";
import { isJsonObject, type JsonObject } from "./events.ts";
import { byNormalizedName, integerOf, canonicalCommandText } from "./fields.ts";
import type { PrintedEntry } from "./printed-log.ts";
import type { ProgramVocabulary } from "./vocabulary.ts";

export interface ParsedEntry extends PrintedEntry {
  readonly command: unknown;
  /** The fields of a flat entry that name its operation, other than those in `command`. */
  readonly operation?: JsonObject | undefined;
  /** The whole entry, as the program printed it. */
  readonly printed: unknown;
}

const COMMANDS = ["command", "data", "op", "value"];
/** The other usual names of a flat entry's operation, in normalized form. */
const OPERATION =
  /^(?:(?:op|operation|action|cmd|command|entry)?(?:type|kind)|op(?:code|name|eration)|action|method|verb)$/;
/** The content of a flat entry, besides `OPERATION`. Any other field may be local to a node. */
const FLAT_FIELDS = [...COMMANDS, "key", "val"];
/** Fields that hold an entry's position or its commit and apply status, rather than its content. */
const METADATA = /^(?:term|(?:log)?(?:index|idx)|(?:is)?(?:committed|applied))$/;
/** Longest description that fits in the log table of the web UI. */
const DESCRIPTION_MAX = 200;

function describeCommand(value: unknown): string {
  const text = canonicalCommandText(value);
  if (text.length <= DESCRIPTION_MAX) return text;
  // Entries are compared by their descriptions, so the omitted part must still count.
  return `${text.slice(0, DESCRIPTION_MAX)}… ${(hashOfText(text) >>> 0).toString(16)}`;
}

/** Parses an entry. Its term is 0 if none was printed, as in the placeholder at index 0. */
export function parseEntry(value: unknown, vocabulary: ProgramVocabulary): ParsedEntry {
  const { term, command, operation, label } = splitEntry(value, vocabulary);
  return {
    term: term ?? 0,
    description: describeCommand(label ?? command),
    command,
    operation,
    printed: value,
  };
}

/** Returns the term of an entry, or null if it has none, and its command as it was printed. */
export function splitEntry(
  value: unknown,
  vocabulary: ProgramVocabulary,
): {
  readonly term: number | null;
  readonly command?: unknown;
  readonly operation?: JsonObject;
  readonly label?: string;
} {
  if (Array.isArray(value)) {
    const [term, ...rest] = value as readonly unknown[];
    return { term: integerOf(term), command: rest.length > 1 ? rest : rest[0] };
  }
  if (!isJsonObject(value)) return { term: integerOf(value) };
  const fields = vocabulary.message(value);
  const term = integerOf(fields.get("term"));
  const name = COMMANDS.find((each) => fields.has(each));
  const own = byNormalizedName(value);
  if (name === undefined) return { term, command: payloadOf(own) };
  const isFilled = (field: string): boolean => (own.get(field) ?? "") !== "";
  const isFlat = isFilled("key") || (name === "op" && isFilled("value"));
  if (!isFlat && name !== "value") return { term, command: fields.get(name) };
  const names = [...own.keys()].filter((field) => OPERATION.test(field) && isFilled(field));
  const operation = Object.fromEntries(names.toSorted().map((field) => [field, own.get(field)]));
  if (!isFlat) {
    const command = fields.get(name);
    if (names.length === 0) return { term, command };
    return { term, command, operation, label: formatFlatCommand({ value: command }, operation) };
  }
  const content = [...own, ...fields].filter(([field]) => FLAT_FIELDS.includes(field));
  const command = Object.fromEntries(content);
  return { term, command, operation, label: formatFlatCommand(command, operation) };
}

/** Formats a flat entry as `put k=v`, because its JSON would not fit in a cell of the log table. */
function formatFlatCommand(
  { command, op, key, value, val, data }: JsonObject,
  operation: JsonObject,
): string {
  // A mapping may have made one of these fields the command.
  const others = Object.values(operation).filter((word) => word !== command);
  return [...wordsOf(command, op, ...others), wordsOf(key, value, val, data).join("=")].join(" ");
}

function wordsOf(...fields: readonly unknown[]): readonly string[] {
  return fields.filter((field) => field !== undefined).map(formatWord);
}

/** Quotes a string that could be mistaken for several fields or for null. */
function formatWord(field: unknown): string {
  const text = canonicalCommandText(field);
  const isPlain = typeof field !== "string" || (/^[\w./:-]+$/.test(text) && text !== "null");
  return isPlain ? text : JSON.stringify(text);
}

function payloadOf(fields: ReadonlyMap<string, unknown>): unknown {
  const rest = [...fields].filter(([name]) => !METADATA.test(name));
  return rest.length === 0 ? undefined : Object.fromEntries(rest);
}
