/** Recognizes a program's Raft messages by the field names of Figure 2 of the paper. */
import { BLANK_SUMMARY, type MessageKind, type MessageSummary } from "@raftarium/observer";
import { byNormalizedName, integerOf } from "./fields.ts";
import type { Fields } from "./events.ts";

type NormalizedFields = ReadonlyMap<string, unknown>;

function firstInteger(fields: NormalizedFields, ...names: readonly string[]): number {
  for (const name of names) {
    const value = integerOf(fields.get(name));
    if (value !== null) return value;
  }
  return 0;
}

/** Returns the message kind, or null if the fields match no Raft request or response. */
function kindOf(
  fields: NormalizedFields,
): { readonly kind: MessageKind; readonly reply: boolean } | null {
  const has = (...names: readonly string[]): boolean => names.some((name) => fields.has(name));
  if (has("votegranted", "granted")) {
    return { kind: isPreVote(fields) ? "pre-vote" : "vote", reply: true };
  }
  if (has("lastincludedindex", "lastincludedterm")) return { kind: "snapshot", reply: false };
  if (has("candidateid", "lastlogindex", "lastlogterm")) {
    return { kind: isPreVote(fields) ? "pre-vote" : "vote", reply: false };
  }
  if (has("entries", "prevlogindex", "leadercommit")) {
    return { kind: entryCountOf(fields) === 0 ? "heartbeat" : "append", reply: false };
  }
  if (has("success")) return { kind: "append", reply: true };
  return null;
}

function isPreVote(fields: NormalizedFields): boolean {
  return fields.get("prevote") === true;
}

function entryCountOf(fields: NormalizedFields): number {
  const entries = fields.get("entries");
  return Array.isArray(entries) ? entries.length : (integerOf(entries) ?? 0);
}

/**
 * Summarizes a printed message, or returns null if it is not a Raft message.
 * @param base the program's first log index minus 1.
 */
export function summaryOf(message: Fields, base: number): MessageSummary | null {
  const fields = byNormalizedName(message);
  const found = kindOf(fields);
  if (found === null) return null;
  const index = (value: number): number => Math.max(0, value - base);
  return {
    ...BLANK_SUMMARY,
    ...found,
    term: Math.max(0, firstInteger(fields, "term")),
    success: (fields.get("votegranted") ?? fields.get("granted") ?? fields.get("success")) === true,
    prevLogIndex: found.reply
      ? 0
      : index(firstInteger(fields, "prevlogindex", "lastlogindex", "lastincludedindex")),
    prevLogTerm: Math.max(
      0,
      firstInteger(fields, "prevlogterm", "lastlogterm", "lastincludedterm"),
    ),
    entryCount: entryCountOf(fields),
    leaderCommit: fields.has("leadercommit") ? index(firstInteger(fields, "leadercommit")) : 0,
    matchIndex: fields.has("matchindex") ? index(firstInteger(fields, "matchindex")) : 0,
  };
}

/**
 * Completes an AppendEntries response from its request. Many programs omit the match index, because
 * the leader can derive it from what it sent.
 */
export function completeResponse(
  message: MessageSummary,
  request: MessageSummary | undefined,
): MessageSummary {
  const { kind, reply, success, matchIndex } = message;
  if (kind !== "append" || !reply || request === undefined) return message;
  const response = { ...message, kind: request.kind === "heartbeat" ? request.kind : kind };
  if (!success || matchIndex > 0) return response;
  return { ...response, matchIndex: request.prevLogIndex + request.entryCount };
}

const INDEXES = new Set(["prevlogindex", "lastlogindex", "leadercommit"]);

/** Detects zero-based log indexes: such a program prints -1 where Figure 2 has 0. */
export function countsFromZero(fields: Fields): boolean {
  if (!Object.values(fields).includes(-1)) return false;
  return [...byNormalizedName(fields)].some(([name, value]) => value === -1 && INDEXES.has(name));
}
