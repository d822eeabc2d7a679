/** The records that `LeaseTracker` keeps of a client's leases and their keys. */
import type { KeySpan } from "@raftarium/observer";
import type { CensusGroup } from "./census.ts";
import type { Moment } from "./concern.ts";

/** How a lease ended. A failed renewal does not tell why. */
export type LeaseEnd = "expired" | "was revoked" | "was revoked by the program" | "ended";

export interface Lease {
  readonly leaseId: string;
  readonly ttlUs: number;
  readonly grantedAtUs: number;
  renewalCount: number;
  /** The time of the last successful renewal, or of the grant. */
  renewedAtUs: number;
  /** The longest time between two renewals outside of failures, or 0 if it is unknown. */
  intervalUs: number;
  /** True once a key was attached to the lease. */
  isUsed: boolean;
  /** The leases that were used for the same registration, or null if this one never had a key. */
  group: CensusGroup | null;
  /** True if the client may have taken the lease in reaction to a failure. */
  isReaction: boolean;
  /**
   * The leader that last listed the lease. A different leader may not have applied its grant yet.
   */
  listedBy: string;
  /** True once a renewal told the client that the lease does not exist. */
  isReportedLost: boolean;
  end: (Moment & { readonly how: LeaseEnd }) | null;
}

/** A set of interchangeable keys, such as those whose names differ only in a lease id. */
export interface KeyKind {
  /** The number of such keys that the client keeps alive in its steady state. */
  steadyCount: number;
}

/** A key that the client attached to a lease: a service's registration, or a lock's key. */
export interface KeyRegistration {
  readonly key: string;
  readonly kind: KeyKind;
  readonly valueDigest: string;
  readonly lease: Lease;
  readonly putAtUs: number;
  /** The keys of all contenders for the lock, or null if the key is not a lock. */
  lock: KeySpan | null;
  /**
   * True if the put was conditional on the key. The key then counts as a lock once another client
   * fails to put it.
   */
  readonly isExclusive: boolean;
  /** True while the client waits for another contender to release the lock. */
  isWaiting: boolean;
  /** The moment at which the client lost or released the key, or null while it owns the key. */
  lost: Moment | null;
  /** Set if the drill deleted the key, or if the client put the lost key again without a lease. */
  anomaly?: "deleted" | "unleased";
  /** True once the client has given the key up. */
  isReleased: boolean;
  /** True if the client need not put the key again, because another client has taken its place. */
  isOptional: boolean;
  /** The time at which this key was put to replace one that was lost in a failure, or null. */
  readonly restoredAtUs: number | null;
  /** The number of times in a row that the key was restored and then expired without a renewal. */
  readonly relapseCount: number;
}

/** A lease that was lost while it had no keys, such as a client's session between two uses of a lock. */
export interface LostSession {
  readonly lease: Lease;
  /** The number of separate seconds in which a call with the lease was rejected. */
  rejectedSeconds: number;
  rejectedAtUs: number;
}

/** Returns the expected time between a lease's renewals. */
export function renewalIntervalUs({ intervalUs, ttlUs }: Lease): number {
  return intervalUs > 0 ? Math.min(intervalUs, ttlUs) : ttlUs / 2;
}

/** Returns true if the lease is so close to its expiry that its client may consider it lost. */
export function isRenewalOverdue(
  { renewalCount, renewedAtUs, ttlUs }: Lease,
  atUs: number,
): boolean {
  return renewalCount > 0 && atUs - renewedAtUs > (ttlUs * 2) / 3;
}
