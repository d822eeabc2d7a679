/**
 * Parses the conditions and requests of a transaction. The grammar is etcdctl's, but quotes are
 * optional.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Compare_CompareResult, Compare_CompareTarget } from "@raftarium/protocol/etcd";
import type { CompareSchema, RequestOpSchema } from "@raftarium/protocol/etcd";
import { Command, CommanderError } from "commander";
import * as kv from "./kv-options.ts";
import { bytesOf, leaseIdOf } from "./text.ts";
import { TxnTextError, readQuoted, valueOf, wordsOf } from "./txn-words.ts";

type Compare = MessageInitShape<typeof CompareSchema>;
type RequestOp = MessageInitShape<typeof RequestOpSchema>;

const { VALUE, VERSION, CREATE, MOD, LEASE } = Compare_CompareTarget;

/** Maps etcdctl's name of each compare target to its enum value and protobuf field. */
const TARGETS = {
  value: [VALUE, "value"],
  val: [VALUE, "value"],
  version: [VERSION, "version"],
  ver: [VERSION, "version"],
  create: [CREATE, "createRevision"],
  c: [CREATE, "createRevision"],
  mod: [MOD, "modRevision"],
  m: [MOD, "modRevision"],
  lease: [LEASE, "lease"],
} as const;

const RESULTS = {
  "=": Compare_CompareResult.EQUAL,
  "==": Compare_CompareResult.EQUAL,
  "!=": Compare_CompareResult.NOT_EQUAL,
  ">": Compare_CompareResult.GREATER,
  "<": Compare_CompareResult.LESS,
} as const;

const CONDITION_EXPECTED =
  "expected value(KEY), version(KEY), create(KEY), mod(KEY) or lease(KEY), then =, !=, > or <, " +
  "then a value or number";

/**
 * Parses a condition such as `value(fruit) = pear`, `ver("fruit") > "3"` or `create(fruit) = 0`.
 */
export function parseCompare(text: string): Compare {
  try {
    return compareOf(text.trim());
  } catch (error) {
    if (!(error instanceof TxnTextError)) throw error;
    throw new TxnTextError(`cannot read the condition '${text}': ${error.message}`);
  }
}

function compareOf(text: string): Compare {
  const [head = "", name = ""] = /^(\w+)\s*\(\s*/.exec(text) ?? [];
  if (!Object.hasOwn(TARGETS, name)) throw new TxnTextError(CONDITION_EXPECTED);
  const [target, field] = TARGETS[name as keyof typeof TARGETS];
  const inside = text.slice(head.length);
  const quoted = readQuoted(inside);
  // An unquoted key may contain parentheses. It ends at the first `)` that is followed by an
  // operator.
  const [, raw = ""] = quoted === null ? (/^(.+?)\)\s*[=!<>]/s.exec(inside) ?? []) : [];
  const after = inside.slice(quoted?.end ?? raw.length);
  const [whole, sign = ""] = /^\s*\)\s*([=!<>]=*>?)/.exec(after) ?? [];
  if (whole === undefined) throw new TxnTextError(CONDITION_EXPECTED);
  const result = resultOf(sign);
  const value = valueOf(after.slice(whole.length));
  const common = { key: quoted?.bytes ?? bytesOf(raw.trim()), result, target };
  if (field === "value") return { ...common, targetUnion: { case: field, value } };
  const number = numberOf(Buffer.from(value).toString(), field === "lease");
  return { ...common, targetUnion: { case: field, value: number } };
}

const INSTEAD: Readonly<Record<string, string>> = {
  ">=": "; for an integer N, write > N-1",
  "<=": "; for an integer N, write < N+1",
  "<>": "; write !=",
};

function resultOf(sign: string): Compare_CompareResult {
  if (Object.hasOwn(RESULTS, sign)) return RESULTS[sign as keyof typeof RESULTS];
  throw new TxnTextError(
    `expected =, !=, > or <, got ${sign}${INSTEAD[sign] ?? ""} ` +
      "(a value that begins with one of these needs quotes)",
  );
}

function numberOf(text: string, isHex: boolean): bigint {
  const leaseId = isHex ? leaseIdOf(text) : null;
  if (leaseId !== null) return leaseId;
  if (!isHex && /^-?\d{1,18}$/.test(text)) return BigInt(text);
  throw new TxnTextError(`expected ${isHex ? "a hexadecimal" : "an"} integer, got '${text}'`);
}

/**
 * Parses `put KEY VALUE`, `get KEY [END]` or `del KEY [END]`, with the options of the corresponding
 * command.
 */
export function parseOperation(text: string): RequestOp {
  try {
    return operationOf(text);
  } catch (error) {
    if (!(error instanceof TxnTextError || error instanceof CommanderError)) throw error;
    // Remove commander's prefix, because its message is embedded in a longer one.
    const reason = error.message.replace(/^error: /, "");
    throw new TxnTextError(`cannot read the operation '${text}': ${reason}`);
  }
}

/**
 * A prefix for arguments that begin with `-` but are not options, so that commander treats them as
 * operands.
 */
const LITERAL = "\u{100}";

/**
 * Returns true if the request has only its required arguments, which are then taken literally: `put
 * a --x`, `get --x --prefix`.
 */
function isWithoutOptions([verb, ...words]: readonly string[]): boolean {
  if (verb === "put") return words.length === 2 && !/^--(?:prefix|ignore-value)$/.test(words[1]!);
  return words.filter((word) => word !== "--prefix").length === 1;
}

function operationOf(text: string): RequestOp {
  // Keys may be binary, so tokens pass through commander as Latin-1, one character per byte.
  const read = wordsOf(text);
  const hasNoOptions = isWithoutOptions(read.map(({ bytes }) => Buffer.from(bytes).toString()));
  const words = read.map(({ bytes, isQuoted }) => {
    const word = Buffer.from(bytes).toString("latin1");
    const isText = isQuoted || (hasNoOptions && word !== "--prefix") || /^-[^-]/.test(word);
    return isText && word.startsWith("-") ? `${LITERAL}${word}` : word;
  });
  let request: RequestOp["request"];
  if (words.length === 0) throw new TxnTextError("expected put, get or del, got nothing");
  const commands = new Command("txn")
    .exitOverride()
    .configureOutput({ writeErr() {} })
    .helpOption(false)
    .helpCommand(false);
  const add = (name: string, args: string): Command => commands.command(`${name} ${args}`);
  kv.addPutOptions(add("put", "<key> [value]")).action(
    (key: string, value: string | undefined, options: kv.PutOptions) => {
      if ((value === undefined) !== (options.ignoreValue === true)) {
        throw new TxnTextError("expected put KEY VALUE, or put KEY --ignore-value");
      }
      const put = { ...options, key: binary(key), value: binary(value ?? "") };
      request = { case: "requestPut", value: put };
    },
  );
  kv.addGetOptions(add("get", "<key> [range-end]")).action(
    (key: string, end: string | undefined, options: kv.GetOptions) => {
      const value = kv.rangeRequest(binary(key), end === undefined ? end : binary(end), options);
      request = { case: "requestRange", value };
    },
  );
  kv.addDeleteOptions(add("del", "<key> [range-end]")).action(
    (key: string, end: string | undefined, options: kv.DeleteOptions) => {
      const value = {
        ...options,
        ...kv.rangeOf(binary(key), end === undefined ? end : binary(end), options),
      };
      request = { case: "requestDeleteRange", value };
    },
  );
  commands.parse(words, { from: "user" });
  return { request: request! };
}

function binary(word: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(Buffer.from(word.replace(LITERAL, ""), "latin1"));
}
