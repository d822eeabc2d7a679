/** Builds the views of leases and their keys that observers display. */
import { labelOf } from "@raftarium/bytes";
import type { BodyOf, LeasedKey, LeaseView } from "@raftarium/observer";
import type { Lease } from "../lease/leases.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { Store } from "../mvcc/store.ts";

const LEASES_MAX = 32;
/** At most this many leases are scanned when choosing which ones to display. */
const SCANNED_MAX = 1000;
const KEYS_MAX = 4;

export type LeaseViews = Pick<BodyOf<"leases-changed">, "leases" | "otherCount">;

/**
 * Returns true if a lease holds or waits for a lock or an election. etcd clients name such a key
 * `<name>/<lease id>`.
 */
function isInWaitQueue({ id, keys }: Lease): boolean {
  const [name = ""] = keys;
  return name.endsWith(`/${id.toString(16)}`);
}

/**
 * Selects the leases to display, in grant order. If there are too many, those in a wait queue come
 * first.
 */
function selectLeases(leases: Store["leases"]): readonly Lease[] {
  if (leases.size <= LEASES_MAX) return [...leases.all()];
  const [queued, others]: [Lease[], Lease[]] = [[], []];
  let count = 0;
  for (const lease of leases.all()) {
    (isInWaitQueue(lease) ? queued : others).push(lease);
    count += 1;
    if (count === SCANNED_MAX || queued.length === LEASES_MAX) break;
  }
  return [...queued, ...others].slice(0, LEASES_MAX);
}

/**
 * Returns views of at most `LEASES_MAX` leases. The cost is bounded regardless of the number of
 * leases.
 */
export function leaseViews(store: Store, lessor: Lessor): LeaseViews {
  const leases: LeaseView[] = [];
  for (const lease of selectLeases(store.leases)) {
    const client = lessor.clientOf(lease);
    leases.push({
      leaseId: lease.id.toString(16),
      ttlMs: lease.ttl * 1000,
      leftMs: Math.round((lessor.left(lease.id) ?? 0) * 1000),
      ...(client !== undefined && { client }),
      keys: keysOf(store, lease),
      keyCount: lease.keys.size,
    });
  }
  return { leases, otherCount: store.leases.size - leases.length };
}

function keysOf(store: Store, { id, keys }: Lease): readonly LeasedKey[] {
  const suffix = `/${id.toString(16)}`;
  const views: LeasedKey[] = [];
  for (const name of keys) {
    if (views.length === KEYS_MAX) break;
    const version = store.valueAt(name, store.revision);
    if (version === null) continue;
    const { key, value, createRevision } = version;
    // The name of a lock is labeled separately, so that it is the same for all contenders.
    const label = name.endsWith(suffix)
      ? labelOf(key.subarray(0, -suffix.length)) + suffix
      : labelOf(key);
    views.push({ key: label, value: labelOf(value), revision: createRevision });
  }
  return views;
}
