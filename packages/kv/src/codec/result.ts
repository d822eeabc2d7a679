/**
 * The binary encoding of results, used for query responses and for the responses that sessions
 * cache. A result starts with the response kind, or zero for a failure, followed by its fields.
 */
import { ByteReader, ByteWriter, bytesOf, textOf } from "@raftarium/bytes";
import { readLeaseId, writeLeaseId } from "../mvcc/entry-codec.ts";
import { malformedEncodingError } from "../errors.ts";
import type {
  KeyValue,
  KvErrorCode,
  KvFailure,
  KvResponse,
  KvResult,
  KeyValueIterable,
  OperationResponse,
} from "../types.ts";

const FAILED = 0;
const KINDS = [
  "put",
  "delete-range",
  "txn",
  "compact",
  "range",
  "lease-grant",
  "lease-revoke",
  "users",
  "alarm",
] as const;
/**
 * Flag in the kind byte: each key-value pair is followed by its lease id, or by 0 if it has no
 * lease.
 */
const WITH_LEASES = 0x40;
/**
 * Prefix of a result that only one user may receive. It is followed by the user name and then the
 * result.
 */
const FOR_USER = 0x80;
const CODES: readonly KvErrorCode[] = [
  "invalid-argument",
  "out-of-range",
  "not-found",
  "resource-exhausted",
  "failed-precondition",
  "permission-denied",
  "data-loss",
];

/** Encodes a result, or returns null if its key-value pairs make it larger than `bytesMax`. */
export function encodeResultWithin(result: KvResult, bytesMax: number): Uint8Array | null {
  // This replica could not build the response. A replica with a higher limit builds it but finds it
  // too large to encode, so return null here too.
  if (!result.ok && result.tookEffect === true && bytesMax < Infinity) return null;
  const writer = new ByteWriter();
  if (result.askedBy !== undefined) writer.byte(FOR_USER).text(result.askedBy);
  if (result.ok) {
    if (!writeResponse(writer, result.response, bytesMax)) return null;
  } else {
    writer.byte(FAILED).byte(CODES.indexOf(result.code)).bytes(bytesOf(result.message));
  }
  return writer.take();
}

export function encodeResult(result: KvResult): Uint8Array {
  return encodeResultWithin(result, Infinity)!;
}

/** Decodes a result. Malformed input returns a failure and never throws. */
export function decodeResult(bytes: Uint8Array): KvResult {
  const reader = new ByteReader(bytes);
  const first = reader.byte();
  const user = first === FOR_USER ? { askedBy: reader.text() } : {};
  const kind = first === FOR_USER ? reader.byte() : first;
  const result: KvResult =
    kind === FAILED
      ? { ...readFailure(reader), ...user }
      : { ok: true, response: readResponse(reader, kind), ...user };
  return reader.failed || reader.remaining > 0 ? malformedEncodingError("result", bytes) : result;
}

function readFailure(reader: ByteReader): KvFailure {
  const code = CODES[reader.byte()];
  if (code === undefined) reader.fail();
  const message = reader.bytes();
  return { ok: false, code: code ?? "invalid-argument", message: textOf(message, message.length) };
}

/** Writes a response. Returns false, leaving it incomplete, if the output exceeds `bytesMax`. */
function writeResponse(writer: ByteWriter, response: KvResponse, bytesMax: number): boolean {
  const listed = listOf(response);
  const isLeased = hasLeases(listed);
  writer.byte((KINDS.indexOf(response.kind) + 1) | (isLeased ? WITH_LEASES : 0));
  writer.varint(response.revision);
  switch (response.kind) {
    case "put":
      return writeKeyValues(writer, listed, isLeased, bytesMax);
    case "delete-range":
      writer.varint(response.deleted);
      return writeKeyValues(writer, listed, isLeased, bytesMax);
    case "txn":
      writer.byte(response.succeeded ? 1 : 0).varint(response.responses.length);
      return response.responses.every((inner) => writeResponse(writer, inner, bytesMax));
    case "range":
      writer.byte(response.more ? 1 : 0).varint(response.count);
      return writeKeyValues(writer, listed, isLeased, bytesMax);
    case "alarm":
      writer.byte(response.wasActive ? 1 : 0);
      return true;
    case "compact":
    case "lease-grant":
    case "lease-revoke":
    case "users":
      return true;
  }
}

const NONE: readonly KeyValue[] = [];

function listOf(response: KvResponse): KeyValueIterable {
  switch (response.kind) {
    case "put":
      return response.prevKv === null ? NONE : [response.prevKv];
    case "delete-range":
      return response.packed ?? response.prevKvs;
    case "range":
      return response.packed ?? response.kvs;
    default:
      return NONE;
  }
}

function hasLeases(kvs: KeyValueIterable): boolean {
  for (const { lease } of kvs) if (lease !== undefined) return true;
  return false;
}

function readResponse(reader: ByteReader, kindByte: number): KvResponse {
  const isLeased = (kindByte & WITH_LEASES) !== 0;
  const response = readKind(reader, KINDS[(kindByte & ~WITH_LEASES) - 1], isLeased);
  // Each result has only one valid encoding, so reject the lease flag if no key has a lease.
  if (isLeased && !hasLeases(listOf(response))) reader.fail();
  return response;
}

function readKind(
  reader: ByteReader,
  kind: (typeof KINDS)[number] | undefined,
  isLeased: boolean,
): KvResponse {
  const revision = reader.varint();
  switch (kind) {
    case "put": {
      const [prevKv = null, ...others] = readKeyValues(reader, isLeased);
      if (others.length > 0) reader.fail();
      return { kind, revision, prevKv };
    }
    case "delete-range":
      return { kind, revision, deleted: reader.varint(), prevKvs: readKeyValues(reader, isLeased) };
    case "txn": {
      const succeeded = reader.flag();
      const responses = reader.list(
        reader.count(),
        () => readResponse(reader, reader.byte()) as OperationResponse,
      );
      return { kind, revision, succeeded, responses };
    }
    case "range": {
      const more = reader.flag();
      return { kind, revision, more, count: reader.varint(), kvs: readKeyValues(reader, isLeased) };
    }
    case "compact":
    case "lease-grant":
    case "lease-revoke":
    case "users":
      return { kind, revision };
    case "alarm":
      return { kind, revision, wasActive: reader.flag() };
    default:
      kind satisfies undefined;
      reader.fail();
      return { kind: "compact", revision };
  }
}

function writeKeyValues(
  writer: ByteWriter,
  kvs: KeyValueIterable,
  isLeased: boolean,
  bytesMax: number,
): boolean {
  writer.varint(kvs.length);
  for (const { key, value, createRevision, modRevision, version, lease = 0n } of kvs) {
    writer.bytes(key).bytes(value);
    writer.varint(createRevision).varint(modRevision).varint(version);
    if (isLeased) writeLeaseId(writer, lease);
    if (writer.length > bytesMax) return false;
  }
  return true;
}

function readKeyValues(reader: ByteReader, isLeased: boolean): KeyValue[] {
  return reader.list(reader.count(), () => {
    const kv = {
      key: reader.bytes(),
      value: reader.bytes(),
      createRevision: reader.varint(),
      modRevision: reader.varint(),
      version: reader.varint(),
    };
    const lease = isLeased ? readLeaseId(reader) : 0n;
    return lease === 0n ? kv : { ...kv, lease };
  });
}
