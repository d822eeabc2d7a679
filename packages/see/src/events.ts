/** Extracts events from a line of output. An event is a JSON object with a `raft` field. */

export type JsonObject = Readonly<Record<string, unknown>>;

export interface LineParts {
  readonly events: readonly JsonObject[];
  /** The text of the line outside its events. */
  readonly rest: string;
  /** True if the line contains part of an event that cannot be parsed. */
  readonly isBroken: boolean;
}

/** Matches the `raft` key, unless its value shows that the object is not an event. */
const EVENT_MARKER = /"raft"\s{0,9}:(?!\s{0,9}(?:\[|\{(?!"raft")))/g;
const OBJECT_START = /\{\s*"/g;
/**
 * Matches what remains of an event that was cut before its `raft` field, escaped inside a string,
 * or printed as a Python dictionary.
 */
const EVENT_FRAGMENT = /"life": ?["\d]|raft(?:\\"|')\s*:\s*(?:\\"|')(?:start|state|send|got)\b/;

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function isEmptyObject(value: unknown): boolean {
  return isJsonObject(value) && Object.keys(value).length === 0;
}

export function tryParseObject(text: string): JsonObject | null {
  try {
    const value: unknown = JSON.parse(text);
    return isJsonObject(value) ? value : null;
  } catch {
    return null;
  }
}

/**
 * Parses an event. Two common mistakes of hand-written JSON are tolerated, because they leave no
 * doubt about the meaning: a trailing comma, and a role that was quoted twice.
 */
function parseEvent(text: string): JsonObject | null {
  const event =
    tryParseObject(text) ??
    tryParseObject(text.replace(/,\s*\}$/, "}").replace(/"role":""(\w+)""/, '"role":"$1"'));
  return typeof event?.["raft"] === "string" ? event : null;
}

/** Returns the offset just after the object that begins at `from`, or -1 if it is not closed. */
function endOfObject(text: string, from: number): number {
  let depth = 0;
  let isInString = false;
  for (let at = from; at < text.length; at += 1) {
    const character = text[at];
    if (isInString) {
      if (character === "\\") at += 1;
      else if (character === '"') isInString = false;
    } else if (character === '"') isInString = true;
    else if (character === "{") depth += 1;
    else if (character === "}") {
      depth -= 1;
      if (depth === 0) return at + 1;
    }
  }
  return -1;
}

function search(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.exec(text)?.index ?? -1;
}

/**
 * Limit on the opening braces in one line that do not begin an event. Each costs at most one pass
 * over the line, so the limit keeps the time linear in its length.
 */
const FAILED_ATTEMPTS_MAX = 20;

/** Finds the events in a line that also contains other text. */
function scanLine(line: string): LineParts {
  const events: JsonObject[] = [];
  const rest: string[] = [];
  let from = 0;
  let failures = 0;
  let begin = search(OBJECT_START, line, 0);
  while (begin !== -1 && failures < FAILED_ATTEMPTS_MAX) {
    const end = endOfObject(line, begin);
    const event = end === -1 ? null : parseEvent(line.slice(begin, end));
    if (event === null) failures += 1;
    else {
      rest.push(line.slice(from, begin));
      events.push(event);
      from = end;
    }
    begin = search(OBJECT_START, line, Math.max(from, begin + 1));
  }
  rest.push(line.slice(from));
  const remainder = rest.join(" ");
  const isBroken = search(EVENT_MARKER, remainder, 0) !== -1 || EVENT_FRAGMENT.test(remainder);
  // Discard the rest of the line if it is part of a truncated event, or if it is only the `docker
  // compose logs` prefix before an event.
  const isNoise = isBroken || (events.length > 0 && CONTAINER_PREFIX.test(remainder));
  return { events, rest: isNoise ? "" : remainder, isBroken };
}

export function splitLine(line: string): LineParts {
  const plain = { events: [], rest: line, isBroken: false };
  if (!line.includes('"raft"') && !EVENT_FRAGMENT.test(line)) return plain;
  const whole = line.startsWith("{") ? tryParseObject(line) : null;
  if (whole === null) return scanLine(line);
  if (typeof whole["raft"] === "string") return { events: [whole], rest: "", isBroken: false };
  // A structured logger wraps the event in a string field of its own record.
  const wrapped = Object.values(whole).find(
    (value) => typeof value === "string" && search(EVENT_MARKER, value, 0) !== -1,
  );
  return typeof wrapped === "string" ? scanLine(wrapped) : plain;
}

/** The container prefix that `docker compose logs` adds to each line. */
const CONTAINER_PREFIX = /^\s*[\w.@-]+\s*\|\s*$/;
