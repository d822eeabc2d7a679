/** Recognizes a program's Raft messages by their type or by the field names of Figure 2. */
import { isEmptyObject, isJsonObject, tryParseObject, type JsonObject } from "../events.ts";
import { booleanOf, integerOf, normalizeName } from "../fields.ts";
import { SKIP_REASONS, type SkipReason } from "../skips.ts";
import { isMessageField, type ProgramVocabulary } from "../vocabulary.ts";
import type { PrintedMessage, Rpc } from "./printed-message.ts";
import { parseRaftpb } from "./raftpb.ts";

type NormalizedFields = ReadonlyMap<string, unknown>;
type Shape = Pick<PrintedMessage, "rpc" | "isReply">;

const RPC_NAMES: readonly (readonly [RegExp, Rpc])[] = [
  [/prevote/, "pre-vote"],
  [/vote/, "vote"],
  [/snap/, "snapshot"],
  [/append|heartbeat|^msgapp/, "append"],
  [/timeoutnow|transfer/, "transfer"],
  [/readindex/, "read-index"],
];

/** The fields that a rejection may have when protobuf has omitted its false `success`. */
const REJECTION_FIELDS = /^(?:term|from|to|src|dest|source|target|x?len)$|(?:id|index|term)$/;

function shapeOfType(type: string): Shape | null {
  const name = normalizeName(type.slice(0, 100));
  const rpc = RPC_NAMES.find(([pattern]) => pattern.test(name))?.[1];
  if (rpc === undefined) return null;
  if (/(?:res|resp|response|reply|result|ack|ok|granted)$/.test(name))
    return { rpc, isReply: true };
  return { rpc, isReply: null };
}

function shapeOfFields(fields: NormalizedFields, success: boolean | null): Shape | null {
  const has = (...names: readonly string[]): boolean => names.some((name) => fields.has(name));
  if (has("entries") && has("leadercommit")) return { rpc: "append", isReply: false };
  if (has("votegranted")) return { rpc: "vote", isReply: true };
  if (success !== null) return { rpc: null, isReply: true };
  if (has("lastincludedindex", "lastincludedterm")) return { rpc: "snapshot", isReply: false };
  if (has("entries", "prevlogindex", "prevlogterm", "leadercommit")) {
    return { rpc: "append", isReply: false };
  }
  if (has("candidateid", "lastlogterm")) return { rpc: "vote", isReply: false };
  const isBare = [...fields].every(
    ([name, value]) => REJECTION_FIELDS.test(name) && typeof value !== "boolean",
  );
  return isBare ? { rpc: null, isReply: null } : null;
}

/** Merges the body of an envelope, `{type, body: {…}}` or `{AppendEntries: {…}}`, into it. */
function unwrap(message: JsonObject): JsonObject {
  if (!Object.values(message).some(isJsonObject)) return message;
  const inner = Object.entries(message).filter(([, value]) => isJsonObject(value));
  const [[name, body] = ["", null]] = inner;
  if (inner.length !== 1 || !isJsonObject(body)) return message;
  const { [name]: _, ...envelope } = message;
  if (/^(?:body|payload|args|params|msg|message|rpc)$/i.test(name)) return { ...envelope, ...body };
  const isVariant = shapeOfType(name) !== null && !/^snapshot$/i.test(name);
  return isVariant ? { type: name, ...envelope, ...body } : message;
}

function successOf(fields: NormalizedFields): boolean | null {
  const reject = booleanOf(fields.get("reject"));
  const flag = fields.get("votegranted") ?? fields.get("success") ?? fields.get("vote");
  const success = typeof flag === "number" && fields.has("vote") ? null : booleanOf(flag);
  return success ?? (reject === null ? null : !reject);
}

function entryCountOf(fields: NormalizedFields): number | null {
  const entries = fields.get("entries");
  if (Array.isArray(entries)) return entries.length;
  // An encoder that cannot read a collection prints {}, whatever its length.
  if (isEmptyObject(entries)) return null;
  if (entries === null || isJsonObject(entries)) return entries === null ? 0 : 1;
  const count = integerOf(entries);
  return count === null || count < 0 ? null : count;
}

/** Parses a message. Returns null if the user has excluded it, or why it cannot be read. */
export function parseMessage(
  value: unknown,
  vocabulary: ProgramVocabulary,
): PrintedMessage | SkipReason | null {
  const message = typeof value === "string" ? tryParseObject(value) : value;
  if (!isJsonObject(message))
    return typeof value === "string" ? SKIP_REASONS.textMessage : SKIP_REASONS.unknownMessage;
  const fields = vocabulary.message(unwrap(message));
  const type = fields.get("type");
  if (fields.has("ignore") || (typeof type === "string" && vocabulary.isIgnored(type))) return null;
  const raftpb = parseRaftpb(message);
  if (raftpb !== null) return raftpb === "unchecked" ? null : raftpb;
  const success = successOf(fields);
  const named = typeof type === "string" ? shapeOfType(type) : null;
  const inferred = shapeOfFields(fields, success);
  const integer = (...names: readonly string[]): number | null =>
    names.reduce<number | null>((found, name) => found ?? integerOf(fields.get(name)), null);
  const rpc = named?.rpc ?? inferred?.rpc ?? null;
  const isReply = named?.isReply ?? inferred?.isReply ?? null;
  const term = integer("term");
  const isUnreadable =
    (named ?? inferred) === null ||
    (isReply === false && term === null) ||
    (fields.has("entries") &&
      entryCountOf(fields) === null &&
      !isEmptyObject(fields.get("entries"))) ||
    (success === null && (fields.has("votegranted") || fields.has("success")));
  if (isUnreadable) return SKIP_REASONS.unknownMessage;
  const parsed = {
    rpc: booleanOf(fields.get("prevote")) === true ? "pre-vote" : rpc,
    isReply,
    isHeartbeat: false,
    term,
    success,
    index: integer("prevlogindex", "lastlogindex", "lastincludedindex"),
    logTerm: integer("prevlogterm", "lastlogterm", "lastincludedterm"),
    entryCount: entryCountOf(fields),
    leaderCommit: integer("leadercommit"),
    matchIndex: integer("matchindex"),
    offset: integer("offset"),
  };
  return hasMisreadField(parsed, fields) ? SKIP_REASONS.unknownField : parsed;
}

/** Fields that programs commonly add to a request, and that say nothing about the log. */
const BOOKKEEPING_FIELDS =
  /^(?:from|to|src|dest|dst|source|target|sender|me|node|server|peer|port|offset|us|ts)$|id$|seq|time|lease|round|serial|nonce/;

/** Returns true if a message lacks a field of Figure 2, but has an unknown one that could be it. */
function hasMisreadField(message: PrintedMessage, fields: NormalizedFields): boolean {
  const { rpc, isReply, success, index, logTerm } = message;
  if (rpc === null || rpc === "transfer" || rpc === "read-index") return false;
  const hasUnknown = (fits: (value: unknown) => boolean): boolean =>
    [...fields].some(
      ([name, value]) => fits(value) && !isMessageField(name) && !BOOKKEEPING_FIELDS.test(name),
    );
  if (isReply === true) {
    return success === null && rpc !== "snapshot" && hasUnknown((value) => value === true);
  }
  // Protobuf omits both the index and its term at the start of the log, but never only one of them.
  const lacksPosition =
    (index === null && (logTerm ?? 1) > 0) || (logTerm === null && (index ?? 1) > 0);
  return lacksPosition && hasUnknown((value) => (integerOf(value) ?? 0) > 0);
}
