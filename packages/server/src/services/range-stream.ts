/** Implements KV.RangeStream, which returns a range at one revision in chunks of bounded size. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import {
  KV,
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
  type RangeRequest,
  type RangeResponse,
  type RangeStreamResponseSchema,
} from "@raftarium/protocol/etcd";
import {
  toStatusError,
  type MethodHandler,
  type StatusError,
  type ServerStreamCall,
} from "@raftarium/grpc";
import { failed } from "../base/errors.ts";
import { callInternally } from "../rpc/inner-call.ts";

/**
 * The target size of a chunk. The first chunk has few keys, because their size is not known yet.
 */
const CHUNK_BYTES = 1024 * 1024;
const FIRST_CHUNK_KEYS = 100;

type Call = ServerStreamCall<RangeRequest, MessageInitShape<typeof RangeStreamResponseSchema>>;

/** @param range the Range handler, which is called once for each chunk */
export function rangeStream(
  range: MethodHandler<typeof KV.method.range>,
): MethodHandler<typeof KV.method.rangeStream> {
  return (call) => {
    const refused = unsupportedOptionError(call.request);
    if (refused !== null) return call.end(refused);
    send(call, range).then(
      () => call.end(),
      (error: unknown) => call.end(toStatusError(error)),
    );
  };
}

/**
 * Returns an error for options that RangeStream does not support. Each chunk starts after the last
 * key of the previous one, so only key order gives a correct result.
 */
function unsupportedOptionError(request: RangeRequest): StatusError | null {
  const { sortOrder, sortTarget, minModRevision, maxModRevision } = request;
  const isByKey =
    sortTarget === Target.KEY && (sortOrder === Order.NONE || sortOrder === Order.ASCEND);
  const filters = [
    minModRevision,
    maxModRevision,
    request.minCreateRevision,
    request.maxCreateRevision,
  ];
  const feature = isByKey ? "revision filters" : "custom sort orders";
  if (isByKey && filters.every((revision) => revision === 0n)) return null;
  return failed(Status.UNIMPLEMENTED, `RangeStream does not support ${feature}`);
}

async function send(call: Call, range: MethodHandler<typeof KV.method.range>): Promise<void> {
  const wanted = call.request.limit > 0n ? Number(call.request.limit) : Infinity;
  let { key, revision, serializable } = call.request;
  let header: RangeResponse["header"];
  let sent = 0;
  let keys = Math.min(FIRST_CHUNK_KEYS, wanted);
  while (!call.cancelled) {
    const chunkRequest = { ...call.request, key, revision, serializable, limit: BigInt(keys) };
    let found: RangeResponse;
    try {
      found = await callInternally(KV.method.range, range, chunkRequest, call);
    } catch (error) {
      // The values are larger than expected, so the chunk does not fit in the memory for responses.
      if (keys === 1 || toStatusError(error).code !== Status.RESOURCE_EXHAUSTED) throw error;
      keys = Math.ceil(keys / 10);
      continue;
    }
    header ??= found.header;
    const { kvs, more, count } = found;
    const total = BigInt(sent) + count;
    sent += kvs.length;
    const isLast = !more || sent >= wanted;
    const rangeResponse = isLast ? { header, kvs, more, count: total } : { kvs };
    await new Promise<void>((resolve) => call.write({ rangeResponse }, resolve));
    if (isLast) return;
    // Read the remaining chunks locally, at the revision of the first.
    serializable = true;
    if (revision <= 0n) revision = header?.revision ?? 0n;
    key = Buffer.concat([kvs.at(-1)!.key, Buffer.alloc(1)]);
    const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 1);
    keys = Math.min(Math.ceil((kvs.length * CHUNK_BYTES) / bytes), 100 * kvs.length, wanted - sent);
  }
}
