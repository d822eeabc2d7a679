/** Implements KV.RangeStream, which returns a range at one revision in chunks of bounded size. */
import { knob } from "@raftarium/knobs";
import { fromBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { Status, encodeMessage, toRpcError } from "@raftarium/protocol/rpc";
import type { MethodHandler, RpcError, ServerStreamCall } from "@raftarium/protocol/rpc";
import {
  KV,
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
  RangeResponseSchema,
  type RangeRequest,
  type RangeResponse,
  type RangeStreamResponseSchema,
} from "@raftarium/protocol/etcd";
import { Chunks } from "@raftarium/protocol/chunks";
import { rangeFromWire } from "@raftarium/protocol/kv";
import { failed, kvFailure } from "../base/errors.ts";
import { callInternally } from "../request-path/inner-call.ts";
import { spawn, waitFor, type Coroutine } from "@raftarium/client-core";

/**
 * The target size of a chunk. The first chunk has few keys, because their size is not known yet.
 */
const CHUNK_BYTES = knob("rangeStream.chunkBytes", 1024 * 1024, [64, 1000]);
const FIRST_CHUNK_KEYS = knob("rangeStream.firstChunkKeys", 100, [1, 3]);
/** A larger chunk is read again with fewer keys, because copying it would stall the event loop. */
const CHUNK_BYTES_MAX = knob("rangeStream.chunkBytesMax", 3 * 1024 * 1024, [200, 3000]);

type Call = ServerStreamCall<RangeRequest, MessageInitShape<typeof RangeStreamResponseSchema>>;
type RangeHandler = MethodHandler<typeof KV.method.range>;

export function rangeStream(range: RangeHandler): MethodHandler<typeof KV.method.rangeStream> {
  return (call) => {
    const refused = unsupportedOptionError(call.request);
    if (refused !== null) return call.end(refused);
    const send = call.request.sortTarget === Target.KEY ? sendInKeyOrder : sendSorted;
    spawn(
      send(call, range),
      () => call.end(),
      (error: unknown) => call.end(toRpcError(error)),
    );
  };
}

/** Returns an error for the options that etcd rejects. It accepts any sort target without an order. */
function unsupportedOptionError(request: RangeRequest): RpcError | null {
  const parsed = rangeFromWire(request);
  if ("ok" in parsed) return kvFailure(parsed);
  const { sortOrder, sortTarget, minModRevision, maxModRevision } = request;
  const isDefaultOrder =
    sortOrder === Order.NONE || (sortOrder === Order.ASCEND && sortTarget === Target.KEY);
  const filters = [
    minModRevision,
    maxModRevision,
    request.minCreateRevision,
    request.maxCreateRevision,
  ];
  const feature = isDefaultOrder ? "revision filters" : "custom sort orders";
  if (isDefaultOrder && filters.every((revision) => revision === 0n)) return null;
  return failed(Status.UNIMPLEMENTED, `RangeStream does not support ${feature}`);
}

/** Reads one chunk at a time, each starting after the last key of the previous one. */
function* sendInKeyOrder(call: Call, range: RangeHandler): Coroutine {
  const wanted = call.request.limit > 0n ? Number(call.request.limit) : Infinity;
  let { key, revision, serializable } = call.request;
  let header: RangeResponse["header"];
  let sent = 0;
  let keys = Math.min(FIRST_CHUNK_KEYS.value, wanted);
  while (!call.cancelled) {
    const chunkRequest = { ...call.request, key, revision, serializable, limit: BigInt(keys) };
    let found: RangeResponse;
    try {
      found = yield* callInternally(KV.method.range, withChunkLimit(range), chunkRequest, call);
    } catch (error) {
      // The values are larger than expected, so the chunk exceeds its limit or the memory for responses.
      if (keys === 1 || toRpcError(error).code !== Status.RESOURCE_EXHAUSTED) throw error;
      keys = Math.ceil(keys / 10);
      continue;
    }
    header ??= found.header;
    const { kvs, more, count } = found;
    const total = BigInt(sent) + count;
    sent += kvs.length;
    const isLast = !more || sent >= wanted;
    const rangeResponse = isLast ? { header, kvs, more, count: total } : { kvs };
    yield* waitFor((resolve) => call.write({ rangeResponse }, resolve));
    if (isLast) return;
    // Read the remaining chunks locally, at the revision of the first.
    serializable = true;
    if (revision <= 0n) revision = header?.revision ?? 0n;
    key = new Uint8Array(kvs.at(-1)!.key.length + 1);
    key.set(kvs.at(-1)!.key);
    const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 1);
    keys = Math.min(
      Math.ceil((kvs.length * CHUNK_BYTES.value) / bytes),
      100 * kvs.length,
      wanted - sent,
    );
  }
}

/** Returns a handler that fails if the response to a request for several keys exceeds `CHUNK_BYTES_MAX`. */
function withChunkLimit(range: RangeHandler): RangeHandler {
  return (call, done) =>
    range(call, (error, response) => {
      if (
        response instanceof Chunks &&
        response.length > CHUNK_BYTES_MAX.value &&
        call.request.limit > 1n
      )
        done(failed(Status.RESOURCE_EXHAUSTED, "the chunk is too large"));
      else done(error, response);
    });
}

/**
 * Reads the range at once, because sorting needs all of it. The handler gets the stream's own call,
 * so the result counts as an unread response until the stream is closed.
 */
function* sendSorted(call: Call, range: RangeHandler): Coroutine {
  const encoded = yield* waitFor<Uint8Array>((resolve, reject) => {
    range(call, (error, response) => {
      if (error === null) resolve(encodeMessage(RangeResponseSchema, response!));
      else reject(error);
    });
  });
  for (const chunk of splitResponse(encoded)) {
    if (call.cancelled) return;
    const rangeResponse = fromBinary(RangeResponseSchema, chunk);
    yield* waitFor((resolve) => call.write({ rangeResponse }, resolve));
  }
}

/**
 * Splits an encoded RangeResponse between key-value pairs, so that each part is a RangeResponse too.
 * `RangeResponseEncoder` writes the other fields after the pairs, which puts them in the last part.
 */
function* splitResponse(encoded: Uint8Array): Generator<Uint8Array> {
  const reader = new BinaryReader(encoded);
  let start = 0;
  while (reader.pos < reader.len) {
    const fieldStart = reader.pos;
    const [field, wireType] = reader.tag();
    if (wireType === WireType.Varint) reader.uint64();
    else reader.bytes();
    if (field !== RangeResponseSchema.field.kvs.number || fieldStart - start < CHUNK_BYTES.value)
      continue;
    yield encoded.subarray(start, fieldStart);
    start = fieldStart;
  }
  yield encoded.subarray(start);
}
