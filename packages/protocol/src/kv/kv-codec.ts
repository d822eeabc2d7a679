/**
 * Hand-written server-side codecs for puts and single-key ranges, which decode requests and encode
 * responses. Each returns null for an uncommon or invalid message, which then falls back to the
 * generated code.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type {
  PutRequest,
  PutResponseSchema,
  RangeRequest,
  RangeResponseSchema,
  ResponseHeaderSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import { RangeRequest_SortOrder, RangeRequest_SortTarget } from "../gen/etcdserverpb/rpc_pb.ts";
import { WireReader, WireWriter, lengthTag, varintTag } from "../base/wire.ts";

const EMPTY = new Uint8Array(0);
/** An upper bound on the size of a response, excluding its key and value. */
const BYTES_MAX = 120;

/**
 * Reads a request that consists of at most two `bytes` fields and one flag, as most requests do.
 * Returns null if the request has any other field or is malformed.
 */
function readCommonFields(bytes: Uint8Array<ArrayBuffer>, flagTag: number) {
  const reader = new WireReader(bytes);
  const end = bytes.length;
  let first = EMPTY;
  let second = EMPTY;
  let flag = false;
  while (reader.at < end && reader.ok) {
    const tag = reader.varint();
    if (tag === lengthTag(1)) first = reader.data(end);
    else if (tag === lengthTag(2)) second = reader.data(end);
    else if (tag === flagTag) flag = reader.varint() !== 0;
    else return null;
  }
  return reader.ok && reader.at === end ? { first, second, flag } : null;
}

export function readPutRequest(bytes: Uint8Array<ArrayBuffer>): PutRequest | null {
  const fields = readCommonFields(bytes, varintTag(4));
  if (fields === null) return null;
  const { first: key, second: value, flag: prevKv } = fields;
  return {
    $typeName: "etcdserverpb.PutRequest",
    key,
    value,
    lease: 0n,
    prevKv,
    ignoreValue: false,
    ignoreLease: false,
  };
}

export function readRangeRequest(bytes: Uint8Array<ArrayBuffer>): RangeRequest | null {
  const fields = readCommonFields(bytes, varintTag(7));
  if (fields === null) return null;
  const { first: key, second: rangeEnd, flag: serializable } = fields;
  return {
    $typeName: "etcdserverpb.RangeRequest",
    key,
    rangeEnd,
    limit: 0n,
    revision: 0n,
    sortOrder: RangeRequest_SortOrder.NONE,
    sortTarget: RangeRequest_SortTarget.KEY,
    serializable,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0n,
    maxModRevision: 0n,
    minCreateRevision: 0n,
    maxCreateRevision: 0n,
  };
}

export function writePutResponse(
  response: MessageInitShape<typeof PutResponseSchema>,
): Uint8Array<ArrayBuffer> | null {
  if (response.prevKv !== undefined) return null;
  const writer = new WireWriter(BYTES_MAX);
  return writeHeader(writer, response.header) ? writer.finish() : null;
}

export function writeRangeResponse(
  response: MessageInitShape<typeof RangeResponseSchema>,
): Uint8Array<ArrayBuffer> | null {
  const { kvs = [], more = false } = response;
  const [kv] = kvs;
  if (kvs.length > 1 || (kv?.lease ?? 0n) !== 0n) return null;
  const { key = EMPTY, value = EMPTY } = kv ?? {};
  const writer = new WireWriter(BYTES_MAX + key.length + value.length);
  writer.number(4, Number(response.count ?? 0));
  writer.bool(3, more);
  if (kv !== undefined) {
    const { length } = writer;
    writer.data(5, value);
    writer.number(4, Number(kv.version ?? 0));
    writer.number(3, Number(kv.modRevision ?? 0));
    writer.number(2, Number(kv.createRevision ?? 0));
    writer.data(1, key);
    writer.message(2, length);
  }
  return writeHeader(writer, response.header) ? writer.finish() : null;
}

/**
 * Writes the response header. Returns false if the header is missing or its cluster id is out of
 * range.
 */
function writeHeader(
  writer: WireWriter,
  header: MessageInitShape<typeof ResponseHeaderSchema> | undefined,
): boolean {
  const clusterId = header === undefined ? null : clusterIdField(header.clusterId);
  if (header === undefined || clusterId === null) return false;
  const { length } = writer;
  writer.number(4, Number(header.raftTerm ?? 0));
  writer.number(3, Number(header.revision ?? 0));
  writer.number(2, Number(header.memberId ?? 0));
  writer.raw(clusterId);
  writer.message(1, length);
  return true;
}

/**
 * The encoded cluster id is cached, because it never changes and is too large for
 * `WireWriter.number`.
 */
let lastClusterId = 0n;
let lastClusterIdField: Uint8Array = EMPTY;

/**
 * Returns the encoded cluster id field with its tag, or null if the id is not an unsigned 64-bit
 * integer.
 */
function clusterIdField(clusterId = 0n): Uint8Array | null {
  if (clusterId === lastClusterId) return lastClusterIdField;
  if (clusterId < 0n || clusterId >= 2n ** 64n) return null;
  const bytes: number[] = clusterId === 0n ? [] : [varintTag(1)];
  for (let rest = clusterId; rest > 0n; rest >>= 7n) {
    bytes.push(Number(rest & 0x7fn) | (rest > 0x7fn ? 0x80 : 0));
  }
  lastClusterId = clusterId;
  lastClusterIdField = Uint8Array.from(bytes);
  return lastClusterIdField;
}
