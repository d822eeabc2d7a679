/** Leases and their keys, as people are shown them. */
import { textOf } from "@raftarium/bytes";
import type { BodyOf, LeasedKey, LeaseView } from "@raftarium/observer";
import type { Lease } from "../lease/leases.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { Store } from "../mvcc/store.ts";

const LEASES_MAX = 32;
/** So many are looked at. */
const LOOKED_AT_MAX = 1000;
const KEYS_MAX = 4;

export type ShownLeases = Pick<BodyOf<"leases-changed">, "leases" | "otherCount">;

/** Its key says so, as etcd's clients name them: a lock's or an election's name, and the lease's id. */
function isInLine({ id, keys }: Lease): boolean {
  const [name = ""] = keys;
  return name.endsWith(`/${id.toString(16)}`);
}

/** Of many those who have a lock or wait for one, before others; both in the order in which they were granted. */
function firstOf(leases: Store["leases"]): readonly Lease[] {
  if (leases.size <= LEASES_MAX) return [...leases.all()];
  const [inLine, others]: [Lease[], Lease[]] = [[], []];
  let count = 0;
  for (const lease of leases.all()) {
    (isInLine(lease) ? inLine : others).push(lease);
    count += 1;
    if (count === LOOKED_AT_MAX || inLine.length === LEASES_MAX) break;
  }
  return [...inLine, ...others].slice(0, LEASES_MAX);
}

/** The first of them; how many there are costs nothing. */
export function shownLeases(store: Store, lessor: Lessor): ShownLeases {
  const leases: LeaseView[] = [];
  for (const lease of firstOf(store.leases)) {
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

function keysOf(store: Store, { keys }: Lease): readonly LeasedKey[] {
  const shown: LeasedKey[] = [];
  for (const name of keys) {
    if (shown.length === KEYS_MAX) break;
    const entry = store.find(name);
    const version = entry === undefined ? null : store.at(entry, store.revision);
    if (version === null) continue;
    const { key, value, createRevision } = version;
    shown.push({ key: textOf(key), value: textOf(value), revision: createRevision });
  }
  return shown;
}
