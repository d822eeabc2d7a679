/** Provides the idempotency keys of the jobs that were enqueued before cluster version 7, which stores none. */
import { hash } from "node:crypto";
import { isJob, type Timer } from "@raftarium/state-machine";
import type { Replica } from "@raftarium/state-machine/replica";

/** Returns a job's stored key, or derives a UUID of version 8. Receivers store these, so the derivation never changes. */
export function findIdempotencyKey(cluster: string, { id, key, atMs, setMs }: Timer): string {
  if (id !== undefined) return id;
  const hex = hash("sha256", JSON.stringify([cluster, key, atMs, setMs]));
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/**
 * Stores the key of each restored job, so that it outlasts a new name.
 *
 * @param cluster the name in the backup
 */
export function storeIdempotencyKeys(cluster: string, { defined, timers }: Replica): void {
  if (timers === null) return;
  // A replaced job moves to the end, so replacing all of them keeps their order.
  for (const job of timers.all().filter(isJob))
    defined!.replaceTimer({ ...job, id: findIdempotencyKey(cluster, job) });
}
