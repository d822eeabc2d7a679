/** Formats commands as short descriptions for the log table. */
import { bytesOf, labelOf, textOf } from "@raftarium/bytes";
import { decodeCommand } from "../codec/command.ts";
import { isUnbounded, isPrefixRange, isWholeStore } from "../key-range.ts";
import type { Command, Compare, KeyRange, Operation, TxnRequest, AuthRequest } from "../types.ts";

const TEXT_LENGTH_MAX = 96;

export type Format = (bytes: Uint8Array) => string;

/**
 * Describes an encoded command in at most about 100 characters, such as `fruit=pear` or `del
 * fruit`. The text must never change, because observers compare it between nodes of different
 * releases.
 */
export function describeCommand(bytes: Uint8Array): string {
  const command = decodeCommand(bytes);
  if ("ok" in command) return `unreadable command, ${bytes.length} bytes`;
  return shorten(describe(command, textOf));
}

/** Describes a decoded request with the labels of its keys and values, such as `get fruit`. */
export function describeRequest(request: Command | Operation): string {
  const text = describe(request, labelOf);
  return request.kind === "txn" ? shorten(text) : text;
}

function describe(command: Command | Operation, format: Format): string {
  switch (command.kind) {
    case "put": {
      const value = command.ignoreValue === true ? "(same)" : format(command.value);
      return `${format(command.key)}=${value}`;
    }
    case "delete-range":
      return `del ${describeRange(command, format)}`;
    case "range":
      return `get ${describeRange(command, format)}`;
    case "compact":
      return `compact ${command.revision}`;
    case "lease-grant":
      return `grant lease ${command.id.toString(16)} for ${command.ttl} s`;
    case "lease-revoke":
      return `end lease ${command.id.toString(16)}`;
    case "users":
      return describeUsers(command, format);
    case "alarm":
      return `${command.action} the ${command.type} alarm of node ${command.memberId}`;
    case "txn":
      return describeTxn(command, format);
  }
}

/** Describes an auth command without its password hash or signing key. */
function describeUsers(request: AuthRequest, format: Format): string {
  const { action, permission } = request;
  const user = format(bytesOf(request.user ?? ""));
  const role = format(bytesOf(request.role ?? ""));
  const keys = permission === undefined ? "" : describeRange(permission, format);
  switch (action) {
    case "enable":
      return "enable auth";
    case "disable":
      return "disable auth";
    case "grant-role":
      return `grant role ${role} to ${user}`;
    case "revoke-role":
      return `revoke role ${role} from ${user}`;
    case "grant-permission":
      return `let role ${role} ${ACCESS_LABELS[permission?.access ?? "read"]} ${keys}`;
    case "revoke-permission":
      return `revoke ${keys} from role ${role}`;
    default:
      return `${action.replace("-", " ")} ${user}${role}`;
  }
}

const ACCESS_LABELS = { read: "read", write: "write", readwrite: "read and write" } as const;

function describeTxn({ compare, success, failure }: TxnRequest, format: Format): string {
  const condition = joinTruncated(compare, (each) => describeCompare(each, format), " & ");
  const then = joinTruncated(success, (each) => describe(each, format), ", ");
  const otherwise = joinTruncated(failure, (each) => describe(each, format), ", ");
  if (condition === "") return `txn ${then}`;
  return `txn if ${condition}: ${then || "·"}${otherwise === "" ? "" : `; else ${otherwise}`}`;
}

/**
 * Joins item descriptions, and stops once the text will be truncated anyway. A txn may have
 * thousands of operations.
 */
function joinTruncated<Item>(
  items: readonly Item[],
  text: (item: Item) => string,
  separator: string,
): string {
  let all = "";
  for (const item of items) {
    // A character takes at most two UTF-16 code units.
    if (all.length > 2 * TEXT_LENGTH_MAX) break;
    all += all === "" ? text(item) : separator + text(item);
  }
  return all;
}

const SIGNS = { equal: "=", greater: ">", less: "<", "not-equal": "≠" } as const;

function describeCompare(compare: Compare, format: Format): string {
  const keys = describeRange(compare, format);
  const sign = SIGNS[compare.result];
  if (compare.target === "value") return `${keys}${sign}${format(compare.operand)}`;
  return `${compare.target}(${keys})${sign}${compare.operand}`;
}

/** Describes a key range, such as `fruit` or `order/*`. */
export function describeKeys(range: KeyRange): string {
  return describeRange(range, labelOf);
}

function describeRange(range: KeyRange, format: Format): string {
  const { key, rangeEnd } = range;
  if (rangeEnd === undefined || rangeEnd.length === 0) return format(key);
  if (isWholeStore(range)) return "all keys";
  if (isUnbounded(rangeEnd)) return `${format(key)} and after`;
  return isPrefixRange(range) ? `${format(key)}*` : `${format(key)} to ${format(rangeEnd)}`;
}

function shorten(text: string): string {
  const characters = Array.from(text);
  if (characters.length <= TEXT_LENGTH_MAX) return text;
  return `${characters.slice(0, TEXT_LENGTH_MAX).join("")}…`;
}
