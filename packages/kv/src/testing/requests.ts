/** Test helpers that build requests and unpack responses. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import { encodeCommand } from "../codec/command.ts";
import type { KvMachine } from "../state-machine.ts";
import type {
  Command,
  KvResponse,
  KvResult,
  Operation,
  RangeRequest,
  TxnRequest,
} from "../types.ts";

export const NO_END = new Uint8Array(1);
export const WHOLE_STORE_RANGE = { key: NO_END, rangeEnd: NO_END };

export function put(key: string, value: string, options: object = {}): Operation {
  return { kind: "put", key: bytesOf(key), value: bytesOf(value), ...options };
}

export function del(key: string, rangeEnd?: string): Operation {
  const range = {
    key: bytesOf(key),
    ...(rangeEnd === undefined ? {} : { rangeEnd: bytesOf(rangeEnd) }),
  };
  return { kind: "delete-range", ...range };
}

export function range(key: string, options: object = {}): RangeRequest {
  return { kind: "range", key: bytesOf(key), ...options };
}

export function txn(parts: Partial<TxnRequest>): TxnRequest {
  return { kind: "txn", compare: [], success: [], failure: [], ...parts };
}

export function apply(machine: KvMachine, command: Operation | Command): KvResult {
  return machine.apply(encodeCommand(command as Command), 1).result;
}

export function responseOf<Response extends KvResponse>(result: KvResult<Response>): Response {
  if (!result.ok) throw new Error(result.message);
  return result.response;
}

export function all(machine: KvMachine, options: object = {}): string[] {
  const found = machine.range({ kind: "range", ...WHOLE_STORE_RANGE, ...options });
  return responseOf(found).kvs.map(({ key, value }) => `${nameOf(key)}=${nameOf(value)}`);
}

/**
 * Returns the store's revision, followed by the key's create revision, mod revision and version if
 * it exists.
 */
export function revisionsOf(machine: KvMachine, key: string): number[] {
  const { revision, kvs } = responseOf(machine.range(range(key)));
  const [kv] = kvs;
  if (kv === undefined) return [revision];
  return [revision, kv.createRevision, kv.modRevision, kv.version];
}
