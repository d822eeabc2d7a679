/** Turns the response to a read into an event, which says which keys the client has learned about. */
import { fromBinary } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import type { KeySpan } from "@raftarium/observer";
import {
  KV,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  ResponseHeaderSchema,
  type RangeRequest,
  type RangeResponse,
} from "@raftarium/protocol/etcd";
import type { ClientConnection } from "./connection.ts";
import { fitsEventKeyLimits, truncatedKeyOf, keySpanOf } from "./key-spans.ts";
import type { ClientReporter } from "./reporter.ts";

export interface RangeSummary {
  revision: number;
  more: boolean;
  /** True if the range has no keys at all. */
  isEmpty: boolean;
  /** The lowest and the highest returned key. They are known only if the read may be partial. */
  bounds: readonly [string, string] | null;
}

export function emptyRangeSummary(): RangeSummary {
  return { revision: 0, more: false, isEmpty: true, bounds: null };
}

function addKey(summary: RangeSummary, bytes: Uint8Array): void {
  const key = truncatedKeyOf(bytes);
  const [lowest, highest] = summary.bounds ?? [key, key];
  summary.bounds = [key < lowest ? key : lowest, key > highest ? key : highest];
}

function isFiltered(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const filters = [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision];
  return filters.some((bound) => bound > 0n);
}

/** Adds an encoded RangeResponse, or a part of one, to `summary`. It skips the values. */
export function summarizeEncodedRange(
  encoded: Uint8Array,
  request: RangeRequest,
  summary = emptyRangeSummary(),
): RangeSummary {
  const { header, kvs, more, count } = KV.method.range.output.field;
  const needsKeys = request.limit > 0n || isFiltered(request);
  for (const reader = new BinaryReader(encoded); reader.pos < reader.len;) {
    const [number, type] = reader.tag();
    if (type === WireType.Varint) {
      const isSet = Number(reader.uint64()) > 0;
      if (isSet && number === more.number) summary.more = true;
      if (isSet && number === count.number) summary.isEmpty = false;
    } else if (number === header.number) {
      const { revision } = fromBinary(ResponseHeaderSchema, reader.bytes());
      summary.revision = Number(revision) || summary.revision;
    } else if (number === kvs.number && needsKeys) {
      // The key is the first field of a KeyValue, and is never empty.
      const pair = new BinaryReader(reader.bytes());
      pair.tag();
      addKey(summary, pair.bytes());
    } else reader.bytes();
  }
  return summary;
}

/**
 * Summarizes a decoded RangeResponse.
 *
 * @param revision the revision of the enclosing transaction
 */
export function summarizeDecodedRange(response: RangeResponse, revision: number): RangeSummary {
  const { header, kvs, more, count } = response;
  const own = Number(header?.revision ?? 0n);
  const summary = { revision: own || revision, more, isEmpty: count === 0n, bounds: null };
  for (const { key } of kvs) addKey(summary, key);
  return summary;
}

/** Returns the part of the range whose keys a partial read returned, if there is one. */
function returnedSpan(request: RangeRequest, summary: RangeSummary): KeySpan | undefined {
  const range = keySpanOf(request);
  if (request.countOnly) return summary.isEmpty ? range : undefined;
  if (!summary.more && !isFiltered(request)) return range;
  if (summary.bounds === null) return undefined;
  const [lowest, highest] = summary.bounds;
  // The first page in key order also proves that the range has no key below the lowest returned
  // key.
  const isFirstPage =
    !isFiltered(request) &&
    request.sortTarget === SortTarget.KEY &&
    request.sortOrder !== SortOrder.DESCEND;
  return { key: isFirstPage ? range.key : lowest, rangeEnd: `${highest}\0` };
}

export function reportRead(
  { connection, reporter }: { connection: ClientConnection; reporter: ClientReporter },
  request: RangeRequest,
  summary: RangeSummary,
): void {
  const { serializable, keysOnly, countOnly } = request;
  const partial = summary.more || keysOnly || countOnly || isFiltered(request);
  const revision = request.revision > 0n ? Number(request.revision) : summary.revision;
  const range = keySpanOf(request);
  const returned = partial ? returnedSpan(request, summary) : undefined;
  const read = { range, revision, serializable, partial, ...(returned && { returned }) };
  connection.whenDelivered(() => {
    if (!fitsEventKeyLimits([range, returned ?? range])) reporter.omit("read");
    else if (reporter.admits("read")) reporter.report({ kind: "read", ...read });
  });
}
