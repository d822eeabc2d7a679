/** Validates requests and options, and encodes the strings in a request's bytes fields as UTF-8. */
import { ScalarType } from "@bufbuild/protobuf";
import type { DescField, DescMessage, DescOneof, MessageInitShape } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { bytesOf, prefixEnd as endOfBytes } from "@raftarium/bytes";
import { CALL_OPTIONS, INTERNAL_OPTIONS, describeMisplaced } from "./option-names.ts";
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

class InvalidRequestError extends TypeError {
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
  // The copy protects a Buffer, whose `slice` shares its memory.
  return endOfBytes(Uint8Array.from(toBytes(prefix, "prefix")));
}

/** @throws InvalidRequestError */
export function toBytes(value: unknown, path: string): Uint8Array {
  if (typeof value === "string") return bytesOf(value);
  if (ArrayBuffer.isView(value)) return value as Uint8Array;
  if (Array.isArray(value) && value.every(Number.isInteger)) return Uint8Array.from(value);
  throw new InvalidRequestError(path, "a string or a Uint8Array", value);
}

/** @throws InvalidRequestError */
export function toInteger(value: unknown, path: string): bigint {
  if (typeof value === "bigint") return value;
  if (Number.isInteger(Number(value))) return BigInt(Number(value));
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
  return message as MessageInitShape<I>;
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
 * @param request the type of the request that the options accompany, in which a name may belong.
 * @throws InvalidRequestError
 */
export function rejectUnknownOptions(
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
  const name = findUnknown(given, names, request === undefined ? [] : INTERNAL_OPTIONS);
  if (name === undefined) return;
  const found = describeMisplaced(name, request && namesOf(request));
  throw new InvalidRequestError(path, `only ${names.join(", ")}`, name, found);
}

/** Returns the outcome of a call with invalid options, or null if they are valid. */
export function failureOfOptions(given: unknown, request?: DescMessage): Failure | null {
  try {
    rejectUnknownOptions(given, CALL_OPTIONS, "options", request);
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

function toOneof({ localName, fields }: DescOneof, parent: Fields, path: string): unknown {
  const { case: name, value } = (parent[localName] ?? {}) as Fields;
  const chosen = fields.find((field) => field.localName === name);
  if (chosen !== undefined) return { case: name, value: toValue(chosen, value, `${path}.value`) };
  // Other clients take `{ createRevision }`. Dropping that field would change the request's meaning.
  const isMisplaced = fields.some((field) => Boolean(parent[field.localName]));
  if (name === undefined && !isMisplaced) return undefined;
  const cases = fields.map((field) => field.localName).join(", ");
  throw new InvalidRequestError(
    path,
    `{ case, value } with one of the cases ${cases}`,
    parent[localName],
  );
}

function toValue(field: DescField, value: unknown, path: string): unknown {
  if (field.fieldKind === "map") return value;
  if (field.message !== undefined) return toMessage(field.message, value, path);
  if (field.scalar === ScalarType.BYTES) return toBytes(value, path);
  const type = ScalarType[field.scalar ?? ScalarType.INT32].toLowerCase();
  try {
    // The writer has a method for each scalar type, and decides which values it can convert.
    new BinaryWriter()[type as "int32"](value as number);
    return value;
  } catch {
    throw new InvalidRequestError(path, `a value of type ${field.enum?.name ?? type}`, value);
  }
}
