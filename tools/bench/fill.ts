/** Fills a store with keys before a measurement. */
import type { Client, Metadata } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { retryOn } from "../../test/e2e/processes/spawn.ts";

export const VALUE_BYTES = 256;
/** Puts are batched in transactions, because single puts would take minutes. */
const PUTS_PER_TXN = 128;
const WRITERS = 16;
/** The step between consecutive keys. It is coprime with the number of keys, so none repeats. */
const STRIDE = 7919;

/** Returns the key with an index below `keys`, in scattered order. */
export function scatteredKey(at: number, keys: number): string {
  return `key-${String((at * STRIDE) % keys).padStart(8, "0")}`;
}

/** Retries a request, because the leader may change on a busy host. A write may be applied twice. */
export function retryWhileBusy<Response>(send: () => Promise<Response>): Promise<Response> {
  return retryOn(/UNAVAILABLE|too many requests/, "a request to be accepted", send);
}

/** @param keyOf returns the key for an index, counted from 0 */
export async function fill(
  client: Client,
  keys: number,
  keyOf: (at: number) => string,
  {
    value = new Uint8Array(VALUE_BYTES).fill(120),
    lease = 0n,
    metadata,
  }: { value?: Uint8Array; lease?: bigint; metadata?: Metadata } = {},
): Promise<void> {
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < keys) {
      const from = next;
      next = Math.min(keys, next + PUTS_PER_TXN);
      const success = Array.from({ length: next - from }, (_, index) => {
        const key = new TextEncoder().encode(keyOf(from + index));
        return { request: { case: "requestPut" as const, value: { key, value, lease } } };
      });
      await retryWhileBusy(() =>
        callUnary(client, KV.method.txn, { success }, metadata && { metadata }),
      );
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
}
