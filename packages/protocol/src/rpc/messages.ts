/** Encodes and decodes the requests and responses of calls. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import type { DescMessage, DescMethod, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { PutResponseSchema, RangeResponseSchema } from "../gen/etcdserverpb/rpc_pb.ts";
import { writePutResponse, writeRangeResponse } from "../kv/kv-codec.ts";
import { Chunks } from "../base/chunks.ts";

/**
 * Hand-written codecs for the messages on the hot path. A codec returns null for an uncommon
 * message, which then falls back to the generated code.
 */
const WRITERS = new Map<DescMessage, (value: never) => Uint8Array | null>([
  [PutResponseSchema, writePutResponse],
  [RangeResponseSchema, writeRangeResponse],
]);

/**
 * Encodes a message. Bytes that are already encoded pass through, so a handler that needs to know
 * the size of its response before sending it can encode the response itself.
 */
export function encodeMessage<D extends DescMessage>(
  desc: D,
  message: MessageInitShape<D>,
): Uint8Array {
  if (message instanceof Uint8Array) return message;
  if (message instanceof Chunks) return message.join();
  return WRITERS.get(desc)?.(message as never) ?? toBinary(desc, create(desc, message));
}

/** Skips unknown fields. Each would take over 100 bytes of heap, which no request budget counts. */
export function decodeMessage<D extends DescMessage>(
  desc: D,
  bytes: Uint8Array,
  recursionLimit = 100,
): MessageShape<D> {
  return fromBinary(desc, bytes, { recursionLimit, readUnknownFields: false });
}

/** The property under which a decoded request keeps its original bytes. */
const RECEIVED = Symbol("received");

/** Attaches its original bytes to a decoded request, so that forwarding need not encode it again. */
export function withReceivedBytes<Request extends object>(
  request: Request,
  bytes: Uint8Array,
): Request {
  (request as { [RECEIVED]?: Uint8Array })[RECEIVED] = bytes;
  return request;
}

/** Encodes a request. For a request received from a client, returns the original bytes instead. */
export function encodeRequest<D extends DescMessage>(
  desc: D,
  request: MessageShape<D>,
): Uint8Array {
  return (
    (request as { readonly [RECEIVED]?: Uint8Array })[RECEIVED] ?? encodeMessage(desc, request)
  );
}

/** Changes fields of a received request, so that `encodeRequest` no longer returns the original bytes. */
export function amendRequest<Request extends object>(
  request: Request,
  fields: Partial<Request>,
): void {
  Object.assign(request, fields, { [RECEIVED]: undefined });
}

/**
 * Caches each method's path, because a newly built string would have to be encoded again on every
 * call.
 */
const paths = new Map<DescMethod, string>();

export function pathOf(method: DescMethod): string {
  let path = paths.get(method);
  if (path === undefined) {
    path = `/${method.parent.typeName}/${method.name}`;
    paths.set(method, path);
  }
  return path;
}
