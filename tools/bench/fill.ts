/** Fills a store with keys before a measurement. */
import type { Client } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { retryOn } from "../../test/e2e/processes/spawn.ts";

export const VALUE_BYTES = 256;
/** Puts are batched in transactions, because single puts would take minutes. */
export const PUTS_PER_TXN = 128;
const WRITERS = 16;

/** @param keyOf returns the key for an index, counted from 0 */
export async function fill(
  client: Client,
  keys: number,
  keyOf: (at: number) => string,
): Promise<void> {
  const value = new Uint8Array(VALUE_BYTES).fill(120);
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < keys) {
      const from = next;
      next = Math.min(keys, next + PUTS_PER_TXN);
      const success = Array.from({ length: next - from }, (_, index) => {
        const key = new TextEncoder().encode(keyOf(from + index));
        return { request: { case: "requestPut" as const, value: { key, value } } };
      });
      // Retry, because the leader may change on a busy host. A retry may write some keys twice.
      await retryOn(/UNAVAILABLE|too many requests/, "a batch of puts to be accepted", () =>
        callUnary(client, KV.method.txn, { success }),
      );
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
}
