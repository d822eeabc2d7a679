/** Rewrites one key with large values until the cluster rejects a put. */
import { randomBytes } from "node:crypto";
import { status as Status, type ServiceError } from "@grpc/grpc-js";
import { callUnary } from "@raftarium/grpc";
import { KV } from "@raftarium/protocol/etcd";
import type { Member } from "../../test/e2e/processes/cluster.ts";
import { isRunning } from "./capped-cluster.ts";

export const REWRITTEN_KEY = Buffer.from("k");
const VALUE_BYTES = 2 ** 20;

/** Returns the number of puts that succeeded, and the message of the error that ended them. */
export async function rewriteUntilRejected(
  member: Member,
  putsMax: number,
): Promise<{ puts: number; error: string }> {
  const request = { key: REWRITTEN_KEY, value: randomBytes(VALUE_BYTES) };
  for (let puts = 0; puts < putsMax;) {
    try {
      await callUnary(member.client, KV.method.put, request);
      puts += 1;
    } catch (error) {
      const { code, details } = error as ServiceError;
      if (code !== Status.UNAVAILABLE || !isRunning(member)) return { puts, error: details };
    }
  }
  return { puts: putsMax, error: "none" };
}
