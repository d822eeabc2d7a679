/**
 * Reads and writes histories as newline-delimited JSON, with one operation per line:
 *
 *     {"client":1,"op":"put","key":"x","value":"1","call":10,"return":20,"outcome":"ok"}
 *
 * `op` is one of: put; get, whose `value` is null if the key was absent; delete; cas, with
 * `expected`, `value` and `swapped`; txn, with `compare`, `writes` and `reads` (lists of
 * `{"key","value"}`) and `succeeded`. Times are integer nanoseconds. An operation without `return`
 * must have an unknown outcome.
 *
 * A line can also describe a fault. Without `until`, the fault lasts to the end:
 *
 *     {"fault":"cut off","nodes":[1,2],"from":10,"until":20}
 *
 * A `note` is shown to the user, and a `doubt` states why the history may be incomplete:
 *
 *     {"note":"keys left out, because others wrote them: x"}
 *     {"doubt":"two writes may be missing"}
 */
import { agree, JsonError, linesOf, parseJson } from "@raftarium/bytes";
import type { Action, FaultBand, KeyValue, Operation, Outcome, Value } from "./history.ts";
import { createTimeMapping, type Timestamp } from "./history-times.ts";

/** An error in a line of a history file. */
export class HistoryError extends Error {
  override readonly name = "HistoryError";
  /** Line number of the error, starting at 1. */
  readonly line: number;
  readonly reason: string;

  constructor(line: number, reason: string) {
    super(`line ${line}: ${reason}`);
    this.line = line;
    this.reason = reason;
  }
}

export interface ParsedHistory {
  readonly history: readonly Operation[];
  /** The line number of each operation, starting at 1. */
  readonly lines: readonly number[];
  readonly faults: readonly FaultBand[];
  /** Remarks to show to the user along with the verdict. */
  readonly notes: readonly string[];
  /** Reasons why the history may be incomplete. See `downgradeIfIncomplete`. */
  readonly doubts: readonly string[];
  /** Describes how the times in the text were converted. Empty if they are unchanged. */
  readonly timesNote: string;
  /**
   * The line of the first unsupported operation that completed a read or a comparison. If there is
   * one, `history` lacks evidence, so the verdict `ok` does not hold for the file.
   */
  readonly unparsedReadLine?: number;
}

interface ParsedFault {
  readonly label: string;
  readonly from: Timestamp;
  readonly to: Timestamp | null;
}

interface ParsedOperation {
  readonly client: number;
  readonly action: Action;
  readonly call: Timestamp;
  readonly return: Timestamp | null;
  readonly outcome: Outcome;
}

/**
 * Parses a history file. CRLF line endings are accepted, and empty lines and unknown fields are
 * ignored.
 *
 * @throws HistoryError for the first invalid line.
 */
export function parseHistory(text: string): ParsedHistory {
  const parsed: ParsedOperation[] = [];
  const lines: number[] = [];
  const bands: ParsedFault[] = [];
  const notes: string[] = [];
  const doubts: string[] = [];
  let line = 0;
  for (const untrimmed of linesOf(text)) {
    line += 1;
    const content = untrimmed.trim();
    if (content === "") continue;
    const fields = new LineFields(content, line);
    const isAnnotation = !fields.has("op");
    if (isAnnotation && fields.has("fault")) bands.push(faultOf(fields));
    else if (isAnnotation && fields.has("note")) notes.push(fields.text("note"));
    else if (isAnnotation && fields.has("doubt")) doubts.push(fields.text("doubt"));
    else {
      parsed.push(operationOf(fields));
      lines.push(line);
    }
  }
  const timestamps = bands.flatMap(({ from, to }) => [from, to ?? from]);
  for (const { call, return: returned } of parsed) timestamps.push(call, returned ?? call);
  const times = createTimeMapping(timestamps);
  const history = parsed.map(({ client, action, call, return: returned, outcome }): Operation => ({
    client,
    action,
    call: times.of(call),
    return: returned === null ? null : times.of(returned),
    outcome,
  }));
  const faults = bands.map(({ label, from, to }): FaultBand => {
    return { label, from: times.of(from), to: to === null ? null : times.of(to) };
  });
  return { history, lines, faults, notes, doubts, timesNote: times.note };
}

/** Serializes operations, faults, notes and doubts in the format that `parseHistory` reads. */
export function formatHistory(
  history: readonly Operation[],
  faults: readonly FaultBand[] = [],
  { notes = [], doubts = [] }: Partial<Pick<ParsedHistory, "notes" | "doubts">> = {},
): string {
  const bands = faults.map(({ label: fault, from, to }) => {
    return to === null ? { fault, from } : { fault, from, until: to };
  });
  const annotations = [...notes.map((note) => ({ note })), ...doubts.map((doubt) => ({ doubt }))];
  return [...history.map(fieldsOf), ...bands, ...annotations]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join("");
}

function fieldsOf({ client, action, call, return: returned, outcome }: Operation): object {
  const { kind: op, ...rest } = action;
  const end = returned === null ? { outcome: "unknown" } : { return: returned, outcome };
  return { client, op, ...rest, call, ...end };
}

function faultOf(fields: LineFields): ParsedFault {
  const fault = fields.text("fault");
  const nodes = fields.has("nodes") ? fields.integers("nodes") : [];
  const label = [fault, formatNodes(nodes)].join(" ").trim();
  const from = fields.time("from");
  const to = fields.has("until") ? fields.time("until") : null;
  if (to !== null && to < from) {
    fields.reject(`expected "until" at or after "from", got ${to} before ${from}`);
  }
  return { label, from, to };
}

function formatNodes(nodes: readonly number[]): string {
  if (nodes.length === 0) return "";
  return `(${agree(nodes.length, "node")} ${nodes.join(", ")})`;
}

function operationOf(fields: LineFields): ParsedOperation {
  const client = fields.integer("client");
  const call = fields.time("call");
  const returned = fields.has("return") ? fields.time("return") : null;
  if (returned !== null && returned < call) {
    fields.reject(`expected "return" at or after "call", got ${returned} before ${call}`);
  }
  const isOpen = returned === null;
  const outcome = isOpen && !fields.has("outcome") ? "unknown" : fields.outcome();
  if (isOpen && outcome !== "unknown") {
    fields.reject(
      `expected "return" with the outcome "${outcome}", got none; add the time of the response, or write "outcome":"unknown"`,
    );
  }
  const action = actionOf(fields, outcome === "ok");
  return { client, action, call, return: returned, outcome };
}

/** Parses an action. Result fields are required only if `isKnown`, that is, the outcome is ok. */
function actionOf(fields: LineFields, isKnown: boolean): Action {
  const kind = fields.text("op");
  if (kind === "txn") return txnOf(fields, isKnown);
  const key = fields.text("key");
  switch (kind) {
    case "put":
      return { kind, key, value: fields.text("value") };
    case "get":
      return { kind, key, value: isKnown || fields.has("value") ? fields.value("value") : null };
    case "delete":
      return { kind, key };
    case "cas": {
      const swapped = isKnown ? fields.flag("swapped") : null;
      return {
        kind,
        key,
        expected: fields.value("expected"),
        value: fields.text("value"),
        swapped,
      };
    }
    default:
      return fields.reject(
        `expected "op" to be put, get, delete, cas or txn, got ${JSON.stringify(kind)}`,
      );
  }
}

function txnOf(fields: LineFields, isKnown: boolean): Action {
  return {
    kind: "txn",
    compare: fields.cells("compare"),
    writes: fields.cells("writes"),
    reads: isKnown ? fields.cells("reads") : [],
    succeeded: isKnown ? fields.flag("succeeded") : null,
  };
}

/**
 * JSON reviver that replaces each number with its source text. Engines have passed `context` since
 * 2023; older ones yield the parsed number instead.
 */
function toNumberSource(
  _name: string,
  value: unknown,
  context?: { readonly source?: string },
): unknown {
  return typeof value === "number" ? (context?.source ?? String(value)) : value;
}

/** Matches the number after a field's name. */
const NUMBER_AFTER_NAME = /\s*:\s*([-+.\deE]+)/y;
const EXCERPT_LENGTH_MAX = 40;

/** Typed access to the fields of one line. Each accessor throws a `HistoryError` on a mismatch. */
class LineFields {
  readonly #fields: Readonly<Record<string, unknown>>;
  readonly #content: string;
  readonly #line: number;

  constructor(content: string, line: number) {
    this.#content = content;
    this.#line = line;
    const found = this.#parse();
    if (!isObject(found)) {
      const description = typeof found === "number" ? content : describeJson(found);
      this.reject(`expected one JSON object, got ${description}`);
    }
    this.#fields = found;
  }

  #parse(reviver?: typeof toNumberSource): unknown {
    const content = this.#content;
    try {
      return parseJson(content, reviver);
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      const excerpt =
        content.length > EXCERPT_LENGTH_MAX ? `${content.slice(0, EXCERPT_LENGTH_MAX)}…` : content;
      const detail = error.culprit === null ? "" : `: ${error.reason}`;
      return this.reject(
        `expected one JSON object, got ${JSON.stringify(excerpt.trim())}${detail}`,
      );
    }
  }

  /** Returns the source text of the number in a field, or at `index` of the field's list. */
  #numberSource(name: string, index?: number): string {
    const content = this.#content;
    const quoted = `"${name}"`;
    const start = content.indexOf(quoted);
    NUMBER_AFTER_NAME.lastIndex = start + quoted.length;
    // Fast path: a reviver is slow, and a name that occurs once in a line without escapes is the field.
    if (index === undefined && !content.includes("\\") && !content.includes(quoted, start + 1))
      return NUMBER_AFTER_NAME.exec(content)![1]!;
    const source = (this.#parse(toNumberSource) as Record<string, string | string[]>)[name]!;
    return index === undefined ? (source as string) : source[index]!;
  }

  reject(reason: string): never {
    throw new HistoryError(this.#line, reason);
  }

  /** Returns true if the field is present and not null. */
  has(name: string): boolean {
    return Object.hasOwn(this.#fields, name) && this.#fields[name] !== null;
  }

  text(name: string): string {
    const found = this.#get(name);
    return typeof found === "string" ? found : this.#mustBe(name, "a string");
  }

  value(name: string): Value {
    const found = this.#get(name);
    if (typeof found === "string" || found === null) return found;
    return this.#mustBe(name, "a string, or null when absent");
  }

  flag(name: string): boolean {
    const found = this.#get(name);
    return typeof found === "boolean" ? found : this.#mustBe(name, "true or false");
  }

  integer(name: string): number {
    const found = this.#get(name);
    return isSafeInteger(found) ? found : this.#mustBe(name, "a whole number");
  }

  integers(name: string): readonly number[] {
    const found = this.#get(name);
    const wanted = "a list of whole numbers";
    if (!Array.isArray(found)) return this.#mustBe(name, wanted);
    return found.map((one: unknown, index) =>
      isSafeInteger(one) ? one : this.#mustBe(name, wanted, index),
    );
  }

  time(name: string): Timestamp {
    const found = this.#get(name);
    // The addition turns -0 into 0.
    if (isSafeInteger(found)) return found + 0;
    // A double has rounded a larger time, such as a Unix time in nanoseconds.
    const source = typeof found === "number" ? this.#numberSource(name) : "";
    if (/^-?\d+$/.test(source)) return BigInt(source);
    return this.#mustBe(name, "a whole number of nanoseconds");
  }

  outcome(): Outcome {
    const found = this.#get("outcome");
    if (found === "ok" || found === "fail" || found === "unknown") return found;
    return this.#mustBe("outcome", "ok, fail or unknown");
  }

  cells(name: string): readonly KeyValue[] {
    const found = this.#get(name);
    const wanted = 'a list of {"key","value"}';
    if (!Array.isArray(found)) return this.#mustBe(name, wanted);
    return found.map((cell: unknown, index): KeyValue => {
      if (!isObject(cell)) return this.#mustBe(name, wanted, index);
      const { key, value } = cell;
      const isValue = typeof value === "string" || value === null;
      return typeof key === "string" && isValue
        ? { key, value }
        : this.#mustBe(name, wanted, index);
    });
  }

  #get(name: string): unknown {
    if (Object.hasOwn(this.#fields, name)) return this.#fields[name];
    return this.reject(`expected a field "${name}", got none`);
  }

  /** Rejects a field, or the item at `index` of the field's list. */
  #mustBe(name: string, expected: string, index?: number): never {
    const field = this.#fields[name];
    const found = index === undefined ? field : (field as readonly unknown[])[index];
    const description =
      typeof found === "number" ? this.#numberSource(name, index) : describeJson(found);
    return this.reject(`expected "${name}" to be ${expected}, got ${description}`);
  }
}

function isSafeInteger(found: unknown): found is number {
  return Number.isSafeInteger(found);
}

function isObject(found: unknown): found is Readonly<Record<string, unknown>> {
  return typeof found === "object" && found !== null && !Array.isArray(found);
}

function describeJson(found: unknown): string {
  if (Array.isArray(found)) return "a list";
  return typeof found === "object" && found !== null ? "an object" : JSON.stringify(found);
}
