/**
 * Hand-written encoders for the responses to puts and single-key ranges. Each returns null for an
 * uncommon message, which then falls back to the generated code.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type {
  PutResponseSchema,
  RangeResponseSchema,
  ResponseHeaderSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import { WireWriter, varintTag } from "../base/wire.ts";

const EMPTY = new Uint8Array(0);
/** An upper bound on the size of a response, excluding its key and value. */
const BYTES_MAX = 120;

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
