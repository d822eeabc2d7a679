/**
 * Reads a range, and leaves its pairs encoded until they are printed. Decoded all at once, they take
 * several times the response's size, and garbage collection becomes the command's largest cost.
 */
import { create, createFileRegistry, fromBinary } from "@bufbuild/protobuf";
import type { DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import type { GenMessage } from "@bufbuild/protobuf/codegenv2";
import { FieldDescriptorProto_Type, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import type { Outcome, RaftClient } from "@raftarium/client";
import { KV, RangeResponseSchema } from "@raftarium/protocol/etcd";
import type { RangeRequestSchema, RangeResponse } from "@raftarium/protocol/etcd";
import { KeyValueSchema, type KeyValue } from "@raftarium/protocol/mvcc";

export type EncodedRangeResponse = Omit<RangeResponse, "kvs"> & { kvs: Uint8Array[] };

export function readEncodedRange(
  client: RaftClient,
  request: MessageInitShape<typeof RangeRequestSchema>,
): Promise<Outcome<EncodedRangeResponse>> {
  const method: DescMethodUnary<typeof RangeRequestSchema, GenMessage<EncodedRangeResponse>> = {
    ...KV.method.range,
    output: createResponseSchema(),
  };
  return client.call(method, request);
}

export function decodePair(bytes: Uint8Array): KeyValue {
  return fromBinary(KeyValueSchema, bytes);
}

/** Returns RangeResponse with `repeated bytes kvs`, which has the same wire format. */
function createResponseSchema(): GenMessage<EncodedRangeResponse> {
  const { file, name, proto } = RangeResponseSchema;
  const field = proto.field.map((each) =>
    each.name === "kvs" ? { ...each, type: FieldDescriptorProto_Type.BYTES, typeName: "" } : each,
  );
  const derived = create(FileDescriptorProtoSchema, {
    name: "encoded_range.proto",
    syntax: "proto3",
    dependency: [file.proto.name],
    messageType: [{ name, field }],
  });
  const registry = createFileRegistry(derived, () => file);
  return registry.getMessage(name) as GenMessage<EncodedRangeResponse>;
}
