/** Tracks a client's leases and the keys on them, and checks that lost ones are restored. */
import {
  dropOldest,
  type BodyOf,
  type ClientEventOf,
  type KeyChange,
  type KeySpan,
} from "@raftarium/observer";
import {
  SECOND_US,
  countText,
  missingFacts,
  timeoutFor,
  secondsText,
  waitedSince,
  type Concern,
  type Doubt,
  type Moment,
  type Situation,
} from "./concern.ts";
import { contains, keyText, parentPatternOf, prefixRange, singleKey } from "./keys.ts";

/** How a lease ended. A failed renewal does not tell why. */
type LeaseEnd = "expired" | "was revoked" | "ended";

export interface Lease {
  readonly leaseId: string;
  readonly ttlUs: number;
  readonly grantedAtUs: number;
  renewalCount: number;
  /** The time of the last successful renewal, or of the grant. */
  renewedAtUs: number;
  /** The longest time between two renewals without a failure, or 0 if it is unknown. */
  intervalUs: number;
  /** True once a key was attached to the lease. */
  isUsed: boolean;
  /** The leader that last listed the lease. Another one may not have applied its grant yet. */
  listedBy: string;
  /** True once a renewal told the client that the lease does not exist. */
  isReportedLost: boolean;
  end: (Moment & { readonly how: LeaseEnd }) | null;
}

/** A key that the client attached to a lease: a service's registration, or a lock's key. */
export interface Registration {
  readonly key: string;
  readonly valueDigest: string;
  readonly lease: Lease;
  readonly putAtUs: number;
  /** The keys of all contenders for the lock, or null if the key is not a lock. */
  readonly lock: KeySpan | null;
  /** True while the client waits for another contender to release the lock. */
  isWaiting: boolean;
  /** True once the client has given the key up after losing it. */
  isReleased?: boolean;
}

const LEASES_MAX = 128;
const REGISTRATIONS_MAX = 128;
/** A key that is put this soon after the client's first call presumably lasts as long as it runs. */
const STARTUP_US = 15 * SECOND_US;
const FIRST_RENEWALS_US = 2 * SECOND_US;
const SIBLING_US = 2 * SECOND_US;
/** Renewals at most this far apart are covered by the ordinary time for recovery. */
const USUAL_INTERVAL_US = 5 * SECOND_US;
const TTL_WAITED_US_MAX = 120 * SECOND_US;
/** A client keeps using a lost lease if its calls are rejected in this many separate seconds. */
const REJECTED_SECONDS_MIN = 3;
/** A lock that is a single key is put like many registrations, so its name has to tell. */
const LOCK_NAME = /lock|leader|elect|master|mutex|primary/iu;

/** Returns the expected time between a lease's renewals. */
export function renewalIntervalUs({ intervalUs, ttlUs }: Lease): number {
  return intervalUs > 0 ? Math.min(intervalUs, ttlUs) : ttlUs / 2;
}

/** Returns true if the lease is so close to its expiry that its client may consider it lost. */
export function isOverdue({ renewalCount, renewedAtUs, ttlUs }: Lease, atUs: number): boolean {
  return renewalCount > 0 && atUs - renewedAtUs > (ttlUs * 2) / 3;
}

function lockOf({ key, leaseId }: KeyChange, compared: readonly KeySpan[]): KeySpan | null {
  if (!compared.some((range) => contains(range, key))) return null;
  if (key.endsWith(`/${leaseId}`)) return prefixRange(key.slice(0, -leaseId.length));
  return LOCK_NAME.test(key) ? singleKey(key) : null;
}

/** Returns true if `next` takes the place of `old`. Its name may contain a new lease id. */
function replaces(next: Registration, old: Registration): boolean {
  if (next.lease === old.lease) return false;
  // Two keys that are put in quick succession are siblings, such as a service's two ports.
  if (old.lease.end === null && next.putAtUs - old.putAtUs < SIBLING_US) return false;
  if (parentPatternOf(next.key) === parentPatternOf(old.key)) return true;
  return old.lock === null && next.lock === null && next.valueDigest === old.valueDigest;
}

export class LeaseTracker {
  /** The time at which a lost key or lease was last restored. */
  restoredAtUs = 0;
  /** The time at which the client last lost a lease that it was renewing. */
  lostAtUs = -Infinity;
  /** The time at which the client last renewed or revoked a lease that it could have given up. */
  overdueAtUs = -Infinity;
  readonly #leases = new Map<string, Lease>();
  readonly #registrations = new Map<string, Registration>();
  /** The patterns of the keys that the client has removed, or has let expire, by itself. */
  readonly #temporary = new Set<string>();
  /** The ranges in which a key of another writer could block the client or be mistaken for it. */
  readonly #reserved = new Map<string, KeySpan>();
  /** The patterns of the keys that the client put when it started. */
  readonly #startupPatterns = new Set<string>();
  readonly #locks = new Map<string, KeySpan>();
  /** A lease that was lost while it had no keys, such as a session between two uses of a lock. */
  #lostSession: { readonly lease: Lease; rejectedSeconds: number; rejectedAtUs: number } | null =
    null;
  #gapAtUs = -Infinity;
  #failedReleaseAtUs = -Infinity;
  readonly #startedAtUs: number;
  readonly #isDisturbed: () => boolean;

  /** @param isDisturbed returns true during a failure and its aftermath. */
  constructor(startedAtUs: number, isDisturbed: () => boolean) {
    this.#isDisturbed = isDisturbed;
    this.#startedAtUs = startedAtUs;
  }

  /** Returns the leases that have not ended. */
  leases(): readonly Lease[] {
    return [...this.#leases.values()].filter(({ end }) => end === null);
  }

  /** Returns the live leases that the client renews and has used for keys that it still needs. */
  maintained(): readonly Lease[] {
    return this.leases().filter((lease) => lease.renewalCount > 0 && lease.isUsed);
  }

  /** Returns the client's leased keys, including lost ones that it has not restored. */
  registrations(): readonly Registration[] {
    return [...this.#registrations.values()];
  }

  /** Returns the locks for which the client has contended. */
  locks(): readonly KeySpan[] {
    return [...this.#locks.values()];
  }

  /** Returns the keys that the client has leased at some time, and its locks. */
  reserved(): readonly KeySpan[] {
    return [...this.#reserved.values(), ...this.#locks.values()];
  }

  granted(leaseId: string, ttlSeconds: number, now: Moment): Lease {
    const lease: Lease = {
      leaseId,
      ttlUs: ttlSeconds * SECOND_US,
      grantedAtUs: now.atUs,
      renewalCount: 0,
      renewedAtUs: now.atUs,
      intervalUs: 0,
      isUsed: false,
      listedBy: "",
      isReportedLost: false,
      end: null,
    };
    this.#leases.delete(leaseId);
    this.#leases.set(leaseId, lease);
    this.#forgetOldLeases();
    if (this.#lostSession !== null) this.restoredAtUs = now.atUs;
    this.#lostSession = null;
    return lease;
  }

  /** @param disturbedAtUs the last time at which a failure could have delayed the renewal. */
  renewed(event: ClientEventOf<"lease-renewed">, now: Moment, disturbedAtUs: number): void {
    const { leaseId, ttlSeconds } = event;
    const known = this.#leases.get(leaseId);
    if (ttlSeconds <= 0) {
      if (known === undefined) return;
      known.isReportedLost = true;
      this.ended(leaseId, "ended", now);
      return;
    }
    const lease = known ?? this.granted(leaseId, ttlSeconds, now);
    // etcd's Go client renews a new lease repeatedly until the first response arrives.
    const isRoutine = lease.renewalCount > 0 && now.atUs - lease.grantedAtUs > FIRST_RENEWALS_US;
    if (isRoutine && disturbedAtUs < lease.renewedAtUs) {
      lease.intervalUs = Math.max(lease.intervalUs, now.atUs - lease.renewedAtUs);
    }
    if (isOverdue(lease, now.atUs)) this.overdueAtUs = now.atUs;
    lease.renewalCount += 1;
    lease.renewedAtUs = now.atUs;
  }

  /** Records that the client itself revoked a lease. */
  revoked(leaseId: string, now: Moment): void {
    const known = this.#leases.get(leaseId);
    if (known !== undefined && isOverdue(known, now.atUs)) this.overdueAtUs = now.atUs;
    for (const { key, lease } of this.registrations()) {
      if (lease.leaseId === leaseId) this.#remove(key);
    }
    if (this.#lostSession?.lease.leaseId === leaseId) this.#lostSession = null;
    this.#leases.delete(leaseId);
  }

  ended(leaseId: string, how: LeaseEnd, now: Moment): void {
    const lease = this.#leases.get(leaseId);
    if (lease?.end?.how === "ended") lease.end = { ...lease.end, how };
    if (lease === undefined || lease.end !== null) return;
    lease.end = { ...now, how };
    const keys = this.registrations().filter((each) => each.lease === lease);
    if (lease.renewalCount === 0) {
      // A lease that was never renewed is meant to expire.
      for (const { key } of keys) this.#registrations.delete(key);
    } else if (lease.isUsed) {
      this.lostAtUs = now.atUs;
      const isReplaced = this.leases().some((other) => other.grantedAtUs > lease.renewedAtUs);
      if (keys.length > 0 || isReplaced) return;
      this.#lostSession = { lease, rejectedSeconds: 0, rejectedAtUs: 0 };
    }
  }

  /** Compares the client's leases with the leader's list. */
  listed(
    { leases, otherCount, expired }: BodyOf<"leases-changed">,
    leader: string,
    now: Moment,
  ): void {
    const listedIds = new Set(leases.map(({ leaseId }) => leaseId));
    for (const lease of this.#leases.values()) {
      const { leaseId } = lease;
      if (expired.includes(leaseId)) this.ended(leaseId, "expired", now);
      else if (listedIds.has(leaseId)) lease.listedBy = leader;
      else if (lease.listedBy === leader && otherCount === 0)
        this.ended(leaseId, "was revoked", now);
    }
  }

  wrote({ method, changes, compared, succeeded }: ClientEventOf<"write">, now: Moment): void {
    for (const change of changes) {
      if (change.deletes) {
        for (const { key } of this.registrations()) if (contains(change, key)) this.#remove(key);
      } else this.#put(change, lockOf(change, compared), now);
    }
    if (method === "delete" && changes.length === 0) this.released();
    if (succeeded) return;
    // The client tried to take a lost key again and found that another client has it.
    for (const { key, lease, lock } of this.registrations()) {
      const isRetaken = lock?.rangeEnd === "" && compared.some((range) => contains(range, key));
      if (lease.end !== null && isRetaken) this.#registrations.delete(key);
    }
  }

  /** Records a lock that the Lock or the Election service gave to the client. */
  acquired({ key, leaseId }: ClientEventOf<"lock-acquired">, now: Moment): void {
    const lock = prefixRange(key.slice(0, key.lastIndexOf("/") + 1));
    this.#put({ ...singleKey(key), deletes: false, leaseId, valueDigest: "" }, lock, now);
  }

  /** Records that the client gave up `key`, or an unknown key that it had already lost. */
  released(key?: string): void {
    for (const registration of this.registrations()) {
      const isLost = registration.lease.end !== null && !this.#isPermanent(registration);
      if (key === undefined ? !isLost : registration.key !== key) continue;
      // A leader that steps down should campaign again, but a job that has ended need not.
      if (isLost) registration.isReleased = true;
      else this.#remove(registration.key);
    }
  }

  /** Records that another client wrote or deleted a key, which is then no longer this client's. */
  takenOver(range: KeySpan): void {
    for (const { key } of this.registrations()) {
      if (contains(range, key)) this.#registrations.delete(key);
    }
  }

  /** Records a watch on one key, with which a contender waits for its predecessor. */
  watchesKey(watched: string): void {
    for (const registration of this.#registrations.values()) {
      const { key, lock } = registration;
      if (lock !== null && key !== watched && contains(lock, watched))
        registration.isWaiting = true;
    }
  }

  /** Records that the predecessor `watched` has changed, so that the contender may hold the lock. */
  notifiedOf(watched: string): void {
    for (const registration of this.#registrations.values()) {
      const { lock, lease } = registration;
      if (lock !== null && contains(lock, watched) && lease.end === null) {
        registration.isWaiting = false;
      }
    }
  }

  rejected({ rejected }: ClientEventOf<"calls">, now: Moment): void {
    if (rejected.some(({ method }) => method === "LeaseRevoke" || method === "DeleteRange")) {
      this.#failedReleaseAtUs = now.atUs;
      this.released();
    }
    const usesLease = rejected.some(
      ({ method, code }) => code === "NOT_FOUND" && !method.startsWith("Lease"),
    );
    if (this.#lostSession === null || !usesLease) return;
    this.#lostSession.rejectedSeconds += 1;
    this.#lostSession.rejectedAtUs = now.atUs;
  }

  /** Allows for a node that crashed before it reported that the client had registered again. */
  nodeExited(now: Moment): void {
    const isLost = this.registrations().some(({ lease }) => lease.end !== null);
    const isMoving = this.leases().some(
      ({ isUsed, grantedAtUs }) => !isUsed && now.atUs - grantedAtUs < SECOND_US,
    );
    if (isLost || isMoving) this.gap(now);
  }

  /** Records that writes or lease calls were not reported. */
  gap(now: Moment): void {
    this.#gapAtUs = now.atUs;
  }

  /** @param disturbedAtUs the last time at which a failure could have prevented a renewal. */
  concerns(situation: Situation, disturbedAtUs: number): Concern[] {
    const concerns: Concern[] = [];
    for (const registration of this.registrations()) {
      const { key, lease, isWaiting } = registration;
      if (lease.end === null) continue;
      // A client may let a lease expire on purpose. A waiter learns of its loss only when the lock
      // is released.
      const isAbandoned =
        lease.end.how === "expired" && !lease.isReportedLost && disturbedAtUs < lease.renewedAtUs;
      if (isAbandoned) this.#markTemporary(key);
      if (isAbandoned || isWaiting) this.#registrations.delete(key);
      else concerns.push(this.#keyConcern(registration, lease.end, situation));
    }
    const session = this.#sessionConcern(situation);
    return session === null ? concerns : [...concerns, session];
  }

  #keyConcern(lost: Registration, end: NonNullable<Lease["end"]>, situation: Situation): Concern {
    const { key, lease, lock, putAtUs } = lost;
    const id = `registration-lost ${parentPatternOf(key)}`;
    const waitedUs = waitedSince(end, situation);
    const [name, waited] = [keyText(key), secondsText(waitedUs)];
    const hasNewLease = this.leases().some(({ grantedAtUs }) => grantedAtUs > lease.renewedAtUs);
    const verb = lock === null ? "registered" : "acquired";
    let doubt: Doubt | null = null;
    if (this.#gapAtUs >= putAtUs) doubt = missingFacts("writes and leases");
    else if (this.#temporary.has(parentPatternOf(key))) {
      doubt = { about: "intent", reason: `the program also removes keys like ${name} by itself` };
    } else if (lost.isReleased === true) {
      const reason = `the program released the lost ${name} and did not take it again within ${waited}; check whether it should`;
      doubt = { about: "intent", reason };
    } else if (!this.#isPermanent(lost) && this.#failedReleaseAtUs >= lease.renewedAtUs) {
      doubt = { about: "intent", reason: `the program may have tried to release ${name}` };
    } else if (lock !== null && this.#hasUnusedLeaseSince(lease.renewedAtUs)) {
      doubt = { about: "intent", reason: `the program may be waiting for the lock ${name}` };
    }
    return {
      id,
      kind: "registration-lost",
      awaited: `${name} to be ${verb} again`,
      summary: `${name} ${end.how === "expired" ? "expired" : "lost its lease"} and was not ${verb} again within ${waited}`,
      evidence: [
        ...leaseEvidence(lease, `${name} was attached to`),
        `For ${waited} while the cluster was available, the program kept running and ` +
          (hasNewLease ? "had a new lease, but put no equivalent key." : "requested no new lease."),
      ],
      atUs: end.atUs,
      waitedUs,
      timeoutUs: leaseTimeoutUs(id, lease, situation),
      doubt,
      dismiss: () => void this.#registrations.delete(key),
    };
  }

  #sessionConcern(situation: Situation): Concern | null {
    const session = this.#lostSession;
    const end = session?.lease.end ?? null;
    if (session === null || end === null) return null;
    const { lease, rejectedSeconds, rejectedAtUs } = session;
    const id = "registration-lost session";
    const waitedUs = waitedSince(end, situation);
    const isStillUsed =
      rejectedSeconds >= REJECTED_SECONDS_MIN && situation.now.atUs - rejectedAtUs < waitedUs / 2;
    const unneeded: Doubt = {
      about: "intent",
      reason: "the lease that the program lost had no keys",
    };
    return {
      id,
      kind: "registration-lost",
      awaited: "the program to request a new lease",
      summary: `the program kept using a lost lease for ${secondsText(waitedUs)}`,
      evidence: [
        ...leaseEvidence(lease, "The program used"),
        `Its calls were rejected with NOT_FOUND in ${rejectedSeconds} separate seconds, and it requested no new lease.`,
      ],
      atUs: end.atUs,
      waitedUs,
      timeoutUs: leaseTimeoutUs(id, lease, situation),
      doubt:
        this.#gapAtUs >= lease.renewedAtUs ? missingFacts("leases") : isStillUsed ? null : unneeded,
      dismiss: () => void (this.#lostSession = null),
    };
  }

  #put(change: KeyChange, newLock: KeySpan | null, now: Moment): void {
    const { key, leaseId, valueDigest } = change;
    const [known, lease] = [this.#registrations.get(key), this.#leases.get(leaseId)];
    const lock = newLock ?? known?.lock ?? null;
    const isUpdate = known !== undefined && known.lease === lease;
    const isWaiting = isUpdate && known.isWaiting;
    const next = lease && { key, valueDigest, lease, lock, isWaiting, putAtUs: now.atUs };
    if (isUpdate) {
      this.#registrations.set(key, { ...known, valueDigest, lock });
      return;
    }
    const others =
      next === undefined ? [] : this.registrations().filter((it) => replaces(next, it));
    const old = known ?? others.find((each) => each.lease.end !== null) ?? others[0];
    if (old !== undefined) this.#retire(old, now);
    if (next === undefined) return;
    next.lease.isUsed = true;
    this.#registrations.set(key, next);
    if (lock === null) this.#reserved.set(key, singleKey(key));
    else this.#locks.set(lock.key, lock);
    if (now.atUs - this.#startedAtUs < STARTUP_US) this.#startupPatterns.add(parentPatternOf(key));
    for (const each of [this.#registrations, this.#reserved, this.#locks, this.#startupPatterns]) {
      dropOldest(each, REGISTRATIONS_MAX);
    }
  }

  /** Forgets a key that another one replaces. Its lease may still expire, which harms nothing. */
  #retire({ key, lease }: Registration, now: Moment): void {
    this.#registrations.delete(key);
    if (lease.end !== null) this.restoredAtUs = now.atUs;
    lease.isUsed = this.registrations().some((each) => each.lease === lease);
  }

  #remove(key: string): void {
    const registration = this.#registrations.get(key);
    this.#registrations.delete(key);
    // Cleaning up after a failure does not show that the key is temporary.
    if (registration?.lease.end === null && !this.#isDisturbed()) this.#markTemporary(key);
  }

  #markTemporary(key: string): void {
    this.#temporary.add(parentPatternOf(key));
    dropOldest(this.#temporary, REGISTRATIONS_MAX);
  }

  #isPermanent({ key, lock }: Registration): boolean {
    return lock === null && this.#startupPatterns.has(parentPatternOf(key));
  }

  #hasUnusedLeaseSince(atUs: number): boolean {
    return this.leases().some(({ isUsed, grantedAtUs }) => !isUsed && grantedAtUs > atUs);
  }

  /** Bounds the number of leases. The keys of a forgotten lease are not checked. */
  #forgetOldLeases(): void {
    if (this.#leases.size <= LEASES_MAX) return;
    const all = [...this.#leases.values()];
    const lease =
      all.find(({ renewalCount, end }) => renewalCount === 0 || end !== null) ?? all[0]!;
    this.#leases.delete(lease.leaseId);
    for (const each of this.registrations()) {
      if (each.lease === lease) this.#registrations.delete(each.key);
    }
  }
}

/** Allows for a client that notices the loss only at its next renewal, or when the TTL has passed. */
function leaseTimeoutUs(id: string, lease: Lease, situation: Situation): number {
  const noticeUs = Math.max(0, renewalIntervalUs(lease) - USUAL_INTERVAL_US);
  const ttlUs = Math.min(lease.ttlUs, TTL_WAITED_US_MAX) + USUAL_INTERVAL_US;
  return Math.max(timeoutFor(id, situation) + noticeUs, situation.known.has(id) ? 0 : ttlUs);
}

function leaseEvidence(lease: Lease, subject: string): string[] {
  const { leaseId, ttlUs, renewalCount, end, isReportedLost } = lease;
  return [
    `${subject} lease ${leaseId} (TTL ${secondsText(ttlUs)}), which was renewed ${countText(renewalCount, "time")}.`,
    `The lease ${end?.how ?? "ended"}${isReportedLost ? ", and a renewal told the program so" : ""}.`,
  ];
}
