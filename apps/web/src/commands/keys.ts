/** Reads a key range from the local store of one live node, through the playground. */
import { createClient, type Transport } from "@connectrpc/connect";
import { STORE_TAB_REQUEST_ID } from "@raftarium/observer";
import { KEYS_PER_PAGE_MAX, toKeyRow, keyRangeOf } from "@raftarium/protocol/key-page";
import { KV } from "@raftarium/protocol/etcd";
import { NODE_ID_HEADER, REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import type { ClusterCommands } from "./types.ts";

/** The call needs a timeout, because a paused node never responds. */
const TIMEOUT_MS = 4000;

export function createKeyReader(transport: Transport): ClusterCommands["readKeys"] {
  const kv = createClient(KV, transport);
  return async (nodeId, query, callerSignal) => {
    const headers = { [NODE_ID_HEADER]: String(nodeId), [REQUEST_ID_HEADER]: STORE_TAB_REQUEST_ID };
    const range = {
      ...keyRangeOf(query),
      limit: BigInt(query.limit ?? KEYS_PER_PAGE_MAX),
      serializable: true,
    };
    const read = () => {
      const signal = AbortSignal.any([callerSignal, AbortSignal.timeout(TIMEOUT_MS)]);
      return kv.range(range, { signal, headers });
    };
    try {
      // Even a frozen node answers, so these reads share one connection instead of queuing behind
      // blocked writes (see concurrency-limit.ts).
      const response = await ("locks" in navigator
        ? navigator.locks.request("raftarium.keys", { signal: callerSignal }, read)
        : read());
      const rows = response.kvs.map(toKeyRow);
      return {
        rows,
        count: Number(response.count),
        revision: Number(response.header?.revision ?? 0),
      };
    } catch {
      return null;
    }
  };
}
