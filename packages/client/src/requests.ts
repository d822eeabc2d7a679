/** Validates requests and options, and encodes the strings in a request's bytes fields as UTF-8. */
import { ScalarType } from "@bufbuild/protobuf";
import type {
  DescField,
  DescMessage,
  DescMethod,
  DescOneof,
  MessageInitShape,
} from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { bytesOf, prefixEnd as endOfBytes } from "@raftarium/bytes";
import { CompareSchema, Compare_CompareTarget } from "@raftarium/protocol/etcd";
import { CALL_OPTIONS, INTERNAL_OPTIONS, describeMisplaced, listOptions } from "./option-names.ts";
import type { Failure } from "./outcome.ts";

/** Bytes, or a string that is sent as UTF-8. */
export type BytesLike = Uint8Array | string;

type WithStrings<T> = { [Name in keyof T]: ValueWithStrings<T[Name]> };
type ValueWithStrings<T> = T extends Uint8Array ? BytesLike : WithStrings<T>;

/** The fields of a request, in which strings may take the place of bytes. */
export type RequestOf<I extends DescMessage> =
  | MessageInitShape<I>
  | WithStrings<MessageInitShape<I>>;

type Fields = Record<string, unknown>;

export class InvalidRequestError extends TypeError {
  constructor(path: string, expected: string, found: unknown, description?: string) {
    // A string or an object may hold a secret, so the message has only its type.
    const isShown = ["number", "bigint", "boolean"].includes(typeof found) || found === null;
    super(
      `${path}: expected ${expected}, got ${description ?? (isShown ? String(found) : typeof found)}`,
    );
  }
}

/** Converts an InvalidRequestError to the outcome of a call, and throws any other error again. */
export function failureOfInvalid(error: unknown): Failure {
  if (!(error instanceof InvalidRequestError)) throw error;
  const { message } = error;
  return { outcome: "failed", code: "invalid argument", message, endpoint: "", attempts: 0 };
}

/** Returns the `rangeEnd` that selects all keys with this prefix. */
export function prefixEnd(prefix: BytesLike): Uint8Array {
  return endOfBytes(toBytes(prefix, "prefix"));
}

/**
 * Returns a copy, because a program may reuse its buffer before the last attempt is sent.
 *
 * @throws InvalidRequestError
 */
export function toBytes(value: unknown, path: string): Uint8Array {
  if (typeof value === "string") return bytesOf(value);
  // Unlike `instanceof`, the tag also recognizes the arrays of another realm, as under Jest.
  const type = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (type === "Uint8Array") return new Uint8Array(value as Uint8Array);
  const description = typeof value === "object" && value !== null ? type : undefined;
  throw new InvalidRequestError(path, "a string or a Uint8Array", value, description);
}

/** `BigInt` and `Number` would also convert other values, such as an empty string to 0. */
function isInteger(value: unknown): value is bigint | number | string {
  if (typeof value === "string") return /^-?\d+$/.test(value);
  return typeof value === "bigint" || Number.isInteger(value);
}

/** @throws InvalidRequestError */
export function toInteger(value: unknown, path: string): bigint {
  if (isInteger(value)) return BigInt(value);
  throw new InvalidRequestError(path, "a whole number", value);
}

/**
 * Returns a copy that protobuf-es can encode.
 *
 * @throws InvalidRequestError
 */
export function toMessage<I extends DescMessage>(
  schema: I,
  given: unknown,
  path = schema.name,
): MessageInitShape<I> {
  if (typeof given !== "object" || given === null || Array.isArray(given))
    throw new InvalidRequestError(path, "an object", given);
  const fields = given as Fields;
  const message: Fields = {};
  for (const member of schema.members) {
    const { localName } = member;
    const [value, at] = [fields[localName], `${path}.${localName}`];
    if (member.kind === "oneof") message[localName] = toOneof(member, fields, at);
    else if (value === undefined || value === null) continue;
    else if (member.fieldKind !== "list") message[localName] = toValue(member, value, at);
    else if (!Array.isArray(value)) throw new InvalidRequestError(at, "an array", value);
    else message[localName] = value.map((item, index) => toValue(member, item, `${at}[${index}]`));
  }
  rejectUnknownFields(schema, fields, path);
  if (schema.typeName === CompareSchema.typeName) message["target"] = findTarget(fields, path);
  return message as MessageInitShape<I>;
}

const TARGETS: Readonly<Record<string, keyof typeof Compare_CompareTarget>> = {
  version: "VERSION",
  createRevision: "CREATE",
  modRevision: "MOD",
  value: "VALUE",
  lease: "LEASE",
};

/** Checks a comparison. Protobuf's defaults would test `version = 0`, which a deleted key passes. */
function findTarget(compare: Fields, path: string): Compare_CompareTarget {
  const { result, target } = compare;
  // A misspelled constant is undefined, and would mean EQUAL.
  if ("result" in compare && (result === undefined || result === null))
    throw new InvalidRequestError(
      `${path}.result`,
      "CompareResult.EQUAL, NOT_EQUAL, GREATER or LESS",
      result,
    );
  const name = (compare["targetUnion"] as { readonly case: string }).case;
  const derived = Compare_CompareTarget[TARGETS[name]!];
  if ((target ?? derived) === derived) return derived;
  const expected = `CompareTarget.${TARGETS[name]} or no target for the case ${name}`;
  throw new InvalidRequestError(`${path}.target`, expected, target);
}

/** Dropping a misspelled field, such as `compares`, would change the request's meaning. */
function rejectUnknownFields(schema: DescMessage, given: Fields, path: string): void {
  const names = namesOf(schema);
  const name = findUnknown(withoutReceivedFields(schema, given), names);
  if (name === undefined) return;
  const expected = `only the fields ${names.join(", ")}`;
  throw new InvalidRequestError(path, expected, name, describeMisplaced(name));
}

/**
 * Checks the names of options, and the types of the timeouts and the signal among them.
 *
 * @param request the type of the request that the options accompany, in which a name may belong.
 * @throws InvalidRequestError
 */
export function checkOptions(
  given: unknown,
  names: readonly string[],
  path = "options",
  request?: DescMessage,
): void {
  if (given === undefined) return;
  if (typeof given !== "object" || given === null)
    throw new InvalidRequestError(path, "an object", given);
  if (given instanceof AbortSignal)
    throw new InvalidRequestError(path, "an object such as { signal }", given, "an AbortSignal");
  const unknown = findUnknown(given, names, request === undefined ? [] : INTERNAL_OPTIONS);
  if (unknown !== undefined) {
    const found = describeMisplaced(unknown, request && namesOf(request));
    throw new InvalidRequestError(path, `only ${listOptions(names)}`, unknown, found);
  }
  for (const name of names) {
    const value = (given as Fields)[name];
    if (value === undefined) continue;
    if (name.endsWith("Ms") && (typeof value !== "number" || Number.isNaN(value)))
      throw new InvalidRequestError(`${path}.${name}`, "a number of milliseconds", value);
    if (name === "signal" && value !== null && typeof (value as Fields)["aborted"] !== "boolean")
      throw new InvalidRequestError(`${path}.${name}`, "an AbortSignal", value);
  }
}

/**
 * @param extra the arguments that follow a function's options, which are its last parameter.
 * @throws InvalidRequestError
 */
export function rejectExtraArguments(extra: readonly unknown[]): void {
  const found = extra.find((argument) => argument !== undefined);
  if (found === undefined) return;
  const description = "an extra argument; pass all options in one object";
  throw new InvalidRequestError("arguments", "none after the options", found, description);
}

/** @throws InvalidRequestError */
export function checkCall(method: unknown, options: unknown): void {
  const { methodKind, name } = (method ?? {}) as Partial<DescMethod>;
  if (methodKind !== "unary") {
    const found = methodKind && `the streaming method ${name}`;
    throw new InvalidRequestError("method", "a unary method, such as KV.method.put", method, found);
  }
  if (typeof options === "string" && /^(read|write|repeatable|session)$/.test(options)) {
    const found = `the kind "${options}"; remove this argument, because call knows whether a method writes`;
    throw new InvalidRequestError("options", "an object", options, found);
  }
}

/** Returns the outcome of a call with invalid options or further arguments, or else null. */
export function failureOfOptions(
  given: unknown,
  extra: readonly unknown[] = [],
  request?: DescMessage,
): Failure | null {
  try {
    checkOptions(given, CALL_OPTIONS, "options", request);
    rejectExtraArguments(extra);
    return null;
  } catch (error) {
    return failureOfInvalid(error);
  }
}

function findUnknown(given: object, ...known: (readonly string[])[]): string | undefined {
  return Object.keys(given).find(
    (name) => (given as Fields)[name] !== undefined && !known.some((names) => names.includes(name)),
  );
}

const namesOf = ({ members }: DescMessage): string[] => members.map(({ localName }) => localName);

/** A received message may serve as a request of another type, as in `put({ ...kv, value })`. */
export function withoutReceivedFields({ file }: DescMessage, given: object): Fields {
  const fields = given as Fields;
  if (fields["$typeName"] === undefined) return fields;
  const received = [file, ...file.dependencies]
    .flatMap(({ messages }) => messages)
    .find(({ typeName }) => typeName === fields["$typeName"]);
  if (received === undefined) return {};
  const names = ["$typeName", "$unknown", ...namesOf(received)];
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

function toOneof(oneof: DescOneof, parent: Fields, path: string): unknown {
  const { localName, fields } = oneof;
  const given = parent[localName] ?? {};
  const { case: name, value } = given as Fields;
  // Other clients take `{ createRevision }`. Dropping that field would change the request's meaning.
  const stray = typeof given === "object" ? findUnknown(given, ["case", "value"]) : undefined;
  const chosen = fields.find((field) => field.localName === name);
  if (chosen !== undefined && stray === undefined)
    return { case: name, value: toValue(chosen, value, `${path}.value`) };
  const isEmpty = typeof given === "object" && (stray ?? name ?? value) === undefined;
  const isMisplaced = fields.some((field) => Boolean(parent[field.localName]));
  if (isEmpty && !isMisplaced && oneof.parent.typeName !== CompareSchema.typeName) return undefined;
  const cases = fields.map((field) => field.localName).join(", ");
  const expected = `{ case, value } with one of the cases ${cases}`;
  const other = name === undefined ? undefined : "another case";
  const found = stray === undefined ? other : `the field ${stray}`;
  throw new InvalidRequestError(path, expected, parent[localName], found);
}

function toValue(field: DescField, value: unknown, path: string): unknown {
  if (field.fieldKind === "map") return value;
  if (field.message !== undefined) return toMessage(field.message, value, path);
  if (field.scalar === ScalarType.BYTES) return toBytes(value, path);
  const type = ScalarType[field.scalar ?? ScalarType.INT32].toLowerCase();
  if (isScalar(value, type)) return value;
  throw new InvalidRequestError(path, `a value of type ${field.enum?.name ?? type}`, value);
}

/** The writer would convert any value, such as the string "false" to true. */
function isScalar(value: unknown, type: string): boolean {
  if (type === "bool") return typeof value === "boolean";
  if (type === "string") return typeof value === "string";
  if (type === "double" || type === "float") return typeof value === "number";
  if (!isInteger(value)) return false;
  try {
    // The writer has a method for each integer type, which checks its range.
    new BinaryWriter()[type as "int32"](value as number);
    return true;
  } catch {
    return false;
  }
}
