/**
 * Reads the messages of etcd-io/raft and TinyKV, in which one struct serves all RPCs and a number
 * or a name gives the type.
 */
import { isJsonObject, type JsonObject } from "../events.ts";
import { booleanOf, byNormalizedName, integerOf, normalizeName } from "../fields.ts";
import type { PrintedMessage } from "./printed-message.ts";

const FIELDS = new Set(
  "type msgtype to from term logterm index entries commit vote snapshot reject rejecthint context responses".split(
    " ",
  ),
);

/**
 * Message types by number. etcd and TinyKV agree up to 9, and TinyKV's higher types need no check.
 */
const NUMBERED = [
  "hup",
  "beat",
  "prop",
  "app",
  "appresp",
  "vote",
  "voteresp",
  "snap",
  "heartbeat",
  "heartbeatresp",
];
const ETCD_NUMBERED = new Map([
  [17, "prevote"],
  [18, "prevoteresp"],
]);
const TYPE_NUMBER_MAX = 23;
const UNCHECKED =
  /^(?:hup|beat|prop|other|unreachable|snapstatus|checkquorum|transferleader|timeoutnow|readindex|storage|forget)/;

/**
 * Returns a message type in etcd's spelling without `Msg`, or null if the value cannot be a type of
 * etcd or TinyKV.
 */
function typeOf(value: unknown): string | null {
  const number = integerOf(value);
  if (number !== null) {
    if (number < 0 || number > TYPE_NUMBER_MAX) return null;
    return NUMBERED[number] ?? ETCD_NUMBERED.get(number) ?? "other";
  }
  const name = typeof value === "string" ? normalizeName(value.slice(0, 100)) : "";
  const [, type] = /^(?:messagetype)?msg(.+)$/.exec(name) ?? [];
  if (type === undefined) return null;
  return type
    .replace(/^append/, "app")
    .replace(/^request/, "")
    .replace(/^snapshot/, "snap")
    .replace(/response$/, "resp");
}

const BLANK: PrintedMessage = {
  rpc: null,
  isReply: false,
  isHeartbeat: false,
  term: null,
  success: null,
  index: null,
  logTerm: null,
  entryCount: null,
  leaderCommit: null,
  matchIndex: null,
  offset: null,
};

function nested(fields: ReadonlyMap<string, unknown>, name: string): ReadonlyMap<string, unknown> {
  const value = fields.get(name);
  return byNormalizedName(isJsonObject(value) ? value : {});
}

/**
 * Returns the message, or "unchecked" for one that no rule concerns, such as a proposal. Returns
 * null if the message has another format, or if its fields do not fit its type.
 */
export function parseRaftpb(message: JsonObject): PrintedMessage | "unchecked" | null {
  if (!("to" in message || "To" in message)) return null;
  const fields = byNormalizedName(message);
  const type = typeOf(fields.get("msgtype") ?? fields.get("type"));
  if (type === null || [...fields.keys()].some((name) => !FIELDS.has(name))) return null;
  // Protobuf omits the fields that are zero.
  const integer = (name: string, from = fields): number => integerOf(from.get(name)) ?? 0;
  const entries = fields.get("entries");
  const entryCount = Array.isArray(entries) ? entries.length : integer("entries");
  const term = integer("term");
  if (integer("to") === integer("from") && integer("to") > 0) return "unchecked";
  // Another program may use these type numbers for real RPCs. Unlike MsgHup and MsgBeat, those have
  // a term.
  if (UNCHECKED.test(type)) return /^(?:hup|beat)/.test(type) && term > 0 ? null : "unchecked";
  if (term <= 0 || (entryCount > 0 && type !== "app")) return null;
  const position = { index: integer("index"), logTerm: integer("logterm") };
  const request = { ...BLANK, term };
  const reply = { ...request, isReply: true, success: booleanOf(fields.get("reject")) !== true };
  const leaderCommit = integer("commit");
  switch (type) {
    case "vote":
    case "prevote":
      return { ...request, rpc: type === "vote" ? "vote" : "pre-vote", ...position };
    case "voteresp":
    case "prevoteresp":
      return { ...reply, rpc: type === "voteresp" ? "vote" : "pre-vote" };
    case "app":
      return { ...request, rpc: "append", ...position, entryCount, leaderCommit };
    case "appresp": {
      // MsgAppResp also acknowledges a snapshot. Without an index, it only tells a deposed leader
      // the new term.
      const success = reply.success && position.index > 0;
      return { ...reply, success, matchIndex: success ? position.index : null };
    }
    case "heartbeat":
      return { ...request, rpc: "append", isHeartbeat: true, entryCount: 0, leaderCommit };
    case "heartbeatresp":
      return { ...reply, rpc: "append", isHeartbeat: true };
    case "snap": {
      const metadata = nested(nested(fields, "snapshot"), "metadata");
      const included = { index: integer("index", metadata), logTerm: integer("term", metadata) };
      return included.index > 0 ? { ...request, rpc: "snapshot", ...included } : null;
    }
    default:
      return null;
  }
}
