/**
 * Estimates the memory that the store uses and that a command would add. The estimates depend on how
 * far this replica has pruned, so they must never affect the result of a command.
 */
import { nameOf } from "@raftarium/bytes";
import { VERSION_BYTES, type Store } from "../mvcc/store.ts";
import type { Command, Operation } from "../types.ts";

/** The heap that a lease takes, with its set of keys and its timer on the leader. */
const LEASE_BYTES = 512;

export interface StoreUsage {
  /** The memory for all versions of all keys, for leases, and for users and roles. */
  readonly bytes: number;
  /** The part of `bytes` that is on the JavaScript heap, which has a limit of its own. */
  readonly heapBytes: number;
  /** The number of versions and leases added so far. Deletes do not count. */
  readonly additionCount: number;
}

export function usageOf(store: Store): StoreUsage {
  const heapBytes = store.objectBytes + store.leases.size * LEASE_BYTES + store.users.byteCount;
  const additionCount = store.putCount + store.leases.grantCount;
  return { bytes: store.byteCount + heapBytes, heapBytes, additionCount };
}

/** Returns the bytes that a command may add. As in etcd, a txn costs as much as its larger branch. */
export function costOf(store: Store, command: Command | Operation): number {
  if (command.kind === "lease-grant") return LEASE_BYTES;
  if (command.kind === "txn") {
    const sum = (branch: readonly Operation[]): number =>
      branch.reduce((bytes, operation) => bytes + costOf(store, operation), 0);
    return Math.max(sum(command.success), sum(command.failure));
  }
  if (command.kind !== "put") return 0;
  // A put that keeps the current value adds a version of that size, however small the request is.
  const kept = command.ignoreValue === true ? store.valueAt(nameOf(command.key), Infinity) : null;
  return VERSION_BYTES + command.key.length + (kept ?? command).value.length;
}
