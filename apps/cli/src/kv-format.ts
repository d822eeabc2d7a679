/** Formats the responses of the KV service as text and as JSON. */
import type { MessageShape } from "@bufbuild/protobuf";
import type { KV, DeleteRangeResponse, PutResponse } from "@raftarium/protocol/etcd";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { decodePair } from "./encoded-range.ts";
import { formatLeaseId, jsonField, memberIdJson, type BytesFormatter } from "./text.ts";

type Header = MessageShape<typeof KV.method.put.output>["header"];

export function headerJson(header: Header): object {
  return {
    revision: Number(header?.revision ?? 0n),
    term: Number(header?.raftTerm ?? 0n),
    nodeId: memberIdJson(header?.memberId),
  };
}

/** @param keysOnly omits the value, which the node has not sent and which would look empty */
export function keyValueJson(kv: KeyValue, { keysOnly = false } = {}): object {
  return {
    ...jsonField("key", kv.key),
    ...(!keysOnly && jsonField("value", kv.value)),
    createRevision: Number(kv.createRevision),
    modRevision: Number(kv.modRevision),
    version: Number(kv.version),
    ...(kv.lease !== 0n && { lease: formatLeaseId(kv.lease) }),
  };
}

export function keyValueText({ key, value }: KeyValue, format: BytesFormatter): string {
  return `${format(key)}=${format(value)}`;
}

/** Yields one line for each encoded pair, or only its key. */
export function* keyValueLines(
  kvs: readonly Uint8Array[],
  format: BytesFormatter,
  keysOnly: boolean = false,
): Generator<string> {
  for (const encoded of kvs) {
    const kv = decodePair(encoded);
    yield keysOnly ? format(kv.key) : keyValueText(kv, format);
  }
}

export function putText({ prevKv }: PutResponse, format: BytesFormatter): string {
  return prevKv === undefined ? "OK" : `OK, was ${format(prevKv.value)}`;
}

export function deleteText(
  { deleted, prevKvs }: DeleteRangeResponse,
  format: BytesFormatter,
): string {
  return [deleted, ...prevKvs.map((kv) => keyValueText(kv, format))].join("\n");
}
