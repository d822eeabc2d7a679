/** Reads a key range from the local store of one live node, through the playground. */
import { createClient, type Transport } from "@connectrpc/connect";
import { KEYS_MAX, foundKey, keyRangeOf } from "@raftarium/faults";
import { KV } from "@raftarium/protocol/etcd";
import { NODE_ID_HEADER, REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import type { Commands } from "./types.ts";
import { nextRequestId } from "./request-id.ts";
import { inTurn } from "./turns.ts";

/** A timeout is required because a paused node never responds. */
const PATIENCE_MS = 4000;

export function createLooking(transport: Transport): Commands["keys"] {
  const kv = createClient(KV, transport);
  return async (nodeId, wanted, given) => {
    const signal = AbortSignal.any([given, AbortSignal.timeout(PATIENCE_MS)]);
    const headers = { [NODE_ID_HEADER]: String(nodeId), [REQUEST_ID_HEADER]: nextRequestId() };
    const range = { ...keyRangeOf(wanted), limit: BigInt(KEYS_MAX), serializable: true };
    try {
      const found = await inTurn(() => kv.range(range, { signal, headers }), signal);
      const rows = found.kvs.map(foundKey);
      return { rows, count: Number(found.count), revision: Number(found.header?.revision ?? 0) };
    } catch {
      return null;
    }
  };
}
