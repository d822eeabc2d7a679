/**
 * Derives locks and elections from keys and leases, following the convention of etcd's clients:
 * each contender creates the key `<name>/<lease id>`, and the oldest key holds the lock. Any other
 * leased key is treated as a lock without a wait queue.
 */
import type { BodyOf, LeasedKey, LeaseView, ObservationStamp } from "./observation.ts";
import { nodeById, type ClusterView, type LeasesView } from "./view.ts";

export interface LockContender {
  readonly lease: LeaseView;
  readonly key: LeasedKey;
}

/** A lock and its contenders: the holder first, followed by the waiters in order. */
export interface LockView {
  readonly name: string;
  /** True if the lock has a wait queue. */
  readonly hasLine: boolean;
  readonly positions: readonly LockContender[];
}

/**
 * Returns the distributed locks represented by the keys attached to `leases`, in the order in which
 * the locks were acquired.
 */
export function locksOf(leases: readonly LeaseView[]): readonly LockView[] {
  const positions = leases
    .flatMap((lease) => lease.keys.map((key) => ({ lease, key })))
    .toSorted((a, b) => a.key.revision - b.key.revision);
  const locks = new Map<string, LockView & { readonly positions: LockContender[] }>();
  for (const contender of positions) {
    const { lease, key } = contender;
    const end = `/${lease.leaseId}`;
    const hasLine = key.key.endsWith(end);
    const name = hasLine ? key.key.slice(0, -end.length) : key.key;
    const known = locks.get(name);
    if (known === undefined) locks.set(name, { name, hasLine, positions: [contender] });
    else known.positions.push(contender);
  }
  return [...locks.values()];
}

/**
 * Builds the view of all leases. Each lease's owning client is carried over from the previous view,
 * because a new leader does not know the owners yet.
 */
export function leasesFrom(
  { nodeId, timeUs }: ObservationStamp,
  { leases, otherCount }: BodyOf<"leases-changed">,
  before: LeasesView | undefined,
): LeasesView {
  const known = leases.map((lease) => {
    const earlier = before?.leases.find(({ leaseId }) => leaseId === lease.leaseId);
    if (lease.client !== undefined || earlier?.client === undefined) return lease;
    return { ...lease, client: earlier.client };
  });
  return { nodeId, atUs: timeUs, leases: known, otherCount };
}

/**
 * Returns a lease's remaining TTL in cluster time. The countdown stops while time is frozen or the
 * leader is not running.
 */
export function leaseLeftMs(view: ClusterView, { leftMs }: LeaseView, timeUs: number): number {
  const { leases, frozen, speed } = view;
  const leader = nodeById(view, leases?.nodeId ?? 0);
  if (leases === undefined || leader === undefined || frozen) return leftMs;
  const untilUs = leader.health === "running" ? timeUs : Math.min(timeUs, leader.healthAtUs);
  return Math.max(0, leftMs - (Math.max(0, untilUs - leases.atUs) / 1000) * speed);
}
