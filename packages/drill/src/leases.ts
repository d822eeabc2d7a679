/**
 * Tracks a client's leases and their keys, and checks that it keeps as many keys of each kind as it
 * had before a failure, unless it removes one on purpose (see `#isSteady`).
 */
import {
  dropOldest,
  type BodyOf,
  type ClientEventOf,
  type KeyChange,
  type KeySpan,
} from "@raftarium/observer";
import { Census } from "./census.ts";
import {
  REACTION_WINDOW_US,
  RECOVERY_TIMEOUT_US,
  SECOND_US,
  STARTUP_PERIOD_US,
  type Concern,
  type Moment,
  type ClientSituation,
} from "./concern.ts";
import {
  rangeContainsKey,
  keyText,
  rangesOverlap,
  parentKeyPatternOf,
  prefixRange,
  singleKey,
} from "./keys.ts";
import { lostKeyConcern, lostSessionConcern, type KeyLossFacts } from "./lease-concerns.ts";
import { isRenewalOverdue } from "./lease-records.ts";
import type { KeyKind, KeyRegistration, Lease, LeaseEnd, LostSession } from "./lease-records.ts";

const LEASES_MAX = 128;
const REGISTRATIONS_MAX = 128;
const FIRST_RENEWALS_US = 2 * SECOND_US;
/**
 * A key is reported without further waiting once it has expired unrenewed this many times in a row.
 */
const RELAPSES_MAX = 2;
/** Confirming the steady state waits for a lease's renewal only if its TTL is at most this long. */
const CONFIRMED_TTL_US_MAX = 30 * SECOND_US;
/** A lease that is not renewed expires within this many TTLs, although each new leader extends it. */
const EXPIRY_TTLS_MAX = 4;
/** The time by which the expiry of a lease may lag behind its TTL. */
const EXPIRY_LAG_US = 0.5 * SECOND_US;
/** A worker removes a task's claim or its busy marker within this time after the task. */
const TASK_CLEANUP_US = SECOND_US;
/** A single-key lock is written just like many registrations, so it is recognized by its name. */
const LOCK_NAME = /lock|leader|elect|master|mutex|primary/iu;

/**
 * Returns the range of the lock that this key would represent if its put were conditional, or null.
 */
function lockOf({ key, leaseId }: KeyChange): KeySpan | null {
  if (key.endsWith(`/${leaseId}`)) return prefixRange(key.slice(0, -leaseId.length));
  return LOCK_NAME.test(key) ? singleKey(key) : null;
}

/** A key whose lease was never renewed is meant to expire, unless it restores a lost one. */
function isMeantToLast({ lease, restoredAtUs }: KeyRegistration): boolean {
  return lease.renewalCount > 0 || restoredAtUs !== null;
}

/** An old key may be a registration that the client put after its steady state was recorded. */
function isOld({ putAtUs }: KeyRegistration, nowUs: number): boolean {
  return nowUs - putAtUs > STARTUP_PERIOD_US;
}

export class LeaseTracker {
  /** The time at which a lost key or lease was last restored. */
  restoredAtUs = 0;
  /** The time at which the client last lost a lease that it was renewing. */
  lostAtUs = -Infinity;
  /**
   * The time at which the client last renewed or revoked a lease that was overdue (see
   * `isRenewalOverdue`).
   */
  overdueAtUs = -Infinity;
  readonly #census = new Census(() => Math.max(this.#disturbedAtUs(), this.lostAtUs));
  readonly #leases = new Map<string, Lease>();
  readonly #registrations = new Map<string, KeyRegistration>();
  /** The patterns of the keys that the client has deliberately deleted or let expire. */
  readonly #temporary = new Set<string>();
  /** The ranges in which a key of another writer could block the client or be mistaken for it. */
  readonly #reserved = new Map<string, KeySpan>();
  /** The number of keys of each pattern in the client's steady state. */
  #steadyKeys = new Map<string, number>();
  /** Keys that are put before this time, and before any failure, are added to `#steadyKeys`. */
  #startupEndsAtUs: number;
  /** The period in which the client can have worked on its last task (see `consumed`). */
  #lastTask = { fromUs: -Infinity, toUs: -Infinity };
  readonly #locks = new Map<string, KeySpan>();
  #lostSession: LostSession | null = null;
  #gapAtUs = -Infinity;
  #failedReleaseAtUs = -Infinity;
  readonly #disturbedAtUs: () => number;

  /** @param disturbedAtUs returns the last time at which a failure could have affected the client. */
  constructor(startedAtUs: number, disturbedAtUs: () => number) {
    this.#disturbedAtUs = disturbedAtUs;
    this.#startupEndsAtUs = startedAtUs + STARTUP_PERIOD_US;
  }

  /** Adds the keys that the client has now to a steady state, except those that come and go. */
  addToSteadyKeys(steadyKeys: Map<string, number>): void {
    for (const [pattern, { length }] of this.#liveKeysByPattern()) {
      if (this.#temporary.has(pattern)) continue;
      steadyKeys.set(pattern, Math.max(steadyKeys.get(pattern) ?? 0, length));
    }
  }

  /** Replaces the guess from the client's startup with a steady state that processes may share. */
  setSteadyKeys(steadyKeys: Map<string, number>): void {
    this.#steadyKeys = steadyKeys;
    this.#startupEndsAtUs = -Infinity;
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
  registrations(): readonly KeyRegistration[] {
    return [...this.#registrations.values()];
  }

  /** Returns the keys that may be registrations, without locks, claims and busy markers. */
  lastingKeys(nowUs: number): readonly KeyRegistration[] {
    // Among keys of one pattern, the oldest ones make up the steady state.
    return [...this.#liveKeysByPattern()].flatMap(([pattern, keys]) =>
      keys.filter(
        (each, at) =>
          !each.lock && (at < (this.#steadyKeys.get(pattern) ?? 0) || isOld(each, nowUs)),
      ),
    );
  }

  /** Returns the locks for which the client has contended. */
  locks(): readonly KeySpan[] {
    return [...this.#locks.values()];
  }

  /** Returns the key with which the client holds a lock, if it does. */
  holding(lock: KeySpan): KeyRegistration | undefined {
    return this.registrations().find(
      (each) =>
        each.lost === null &&
        !each.isWaiting &&
        each.lock !== null &&
        rangesOverlap(each.lock, lock),
    );
  }

  /** Returns the keys that the client has leased at some time, and its locks. */
  reserved(): readonly KeySpan[] {
    return [...this.#reserved.values(), ...this.#locks.values()];
  }

  /** Returns true if the client has leased this key at some time, other than as a known lock. */
  hasLeased(key: string): boolean {
    return this.#reserved.has(key);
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
      group: null,
      isReaction: false,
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

  renewed(event: ClientEventOf<"lease-renewed">, now: Moment): void {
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
    if (isRoutine && this.#disturbedAtUs() + REACTION_WINDOW_US < lease.renewedAtUs) {
      lease.intervalUs = Math.max(lease.intervalUs, now.atUs - lease.renewedAtUs);
    }
    if (isRenewalOverdue(lease, now.atUs)) this.overdueAtUs = now.atUs;
    lease.renewalCount += 1;
    lease.renewedAtUs = now.atUs;
    this.#countLeases(lease, now);
    this.#countKeys(lease);
  }

  /** Records that the client itself revoked a lease. */
  revoked(leaseId: string, now: Moment): void {
    const known = this.#leases.get(leaseId);
    if (known !== undefined && isRenewalOverdue(known, now.atUs)) this.overdueAtUs = now.atUs;
    for (const registration of this.registrations()) {
      if (registration.lease.leaseId !== leaseId) continue;
      // Undo a recorded loss: the leader's list without the lease may have been reported before
      // this revocation.
      registration.lost = null;
      this.#release(registration, now);
    }
    if (known !== undefined) known.end ??= { ...now, how: "was revoked by the program" };
    if (this.#lostSession?.lease.leaseId === leaseId) this.#lostSession = null;
    this.#leases.delete(leaseId);
    if (known !== undefined) this.#countLeases(known, now, this.#isCalm(now.atUs));
  }

  ended(leaseId: string, how: LeaseEnd, now: Moment): void {
    const lease = this.#leases.get(leaseId);
    if (lease?.end?.how === "ended") lease.end = { ...lease.end, how };
    if (lease === undefined || lease.end !== null) return;
    lease.end = { ...now, how };
    const keys = this.registrations().filter((each) => each.lease === lease);
    for (const registration of keys) {
      if (isMeantToLast(registration)) registration.lost ??= now;
      else this.#registrations.delete(registration.key);
    }
    this.#countLeases(lease, now);
    this.#countKeys(lease);
    if (lease.renewalCount === 0 || !lease.isUsed) return;
    this.lostAtUs = now.atUs;
    const isReplaced = this.leases().some((other) => other.grantedAtUs > lease.renewedAtUs);
    if (keys.length > 0 || isReplaced) return;
    this.#lostSession = { lease, rejectedSeconds: 0, rejectedAtUs: 0 };
  }

  /**
   * Marks the client's leases as ended if the leader's lease list shows them expired or missing.
   */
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
    const isCompared = (key: string): boolean =>
      compared.some((range) => rangeContainsKey(range, key));
    for (const change of changes) {
      if (change.deletes) {
        for (const each of this.registrations())
          if (rangeContainsKey(change, each.key)) this.#release(each, now);
      } else this.#put(change, isCompared(change.key), lockOf(change), now);
    }
    if (method === "delete" && changes.length === 0) this.#releaseLost(now);
    if (succeeded) return;
    // The client tried to take a lost key again and found that another client has it.
    for (const { key, lost, lock } of this.registrations()) {
      if (lost !== null && lock?.rangeEnd === "" && isCompared(key))
        this.#registrations.delete(key);
    }
  }

  /**
   * Records that the client deleted a key that it had listed. Unless the key was its own, that
   * finishes a task, and a claim or a busy marker that it lost during the task need not return.
   */
  consumed(task: string, createdAtUs: number, now: Moment): void {
    if (this.reserved().some((own) => rangeContainsKey(own, task))) return;
    // A key that is older than the task, or has outlived another one, does not belong to it.
    const { toUs } = this.#lastTask;
    if (now.atUs > toUs) this.#lastTask = { fromUs: Math.max(toUs, createdAtUs), toUs: now.atUs };
    const name = task.slice(task.lastIndexOf("/") + 1);
    for (const each of this.registrations()) {
      if (each.lost === null || !this.#endsWithTask(each, now)) continue;
      const isClaim = each.isExclusive && each.key.split("/").includes(name);
      if (isClaim || (each.lock === null && !this.#isPermanent(each)))
        this.#registrations.delete(each.key);
    }
  }

  /** Records a lock that the Lock or the Election service gave to the client. */
  acquired({ key, leaseId }: ClientEventOf<"lock-acquired">, now: Moment): void {
    const lock = prefixRange(key.slice(0, key.lastIndexOf("/") + 1));
    this.#put({ ...singleKey(key), deletes: false, leaseId, valueDigest: "" }, true, lock, now);
  }

  /** Records that the client gave up a key through the Lock or the Election service. */
  released(key: string, now: Moment): void {
    const registration = this.#registrations.get(key);
    if (registration !== undefined) this.#release(registration, now);
  }

  /** Records that the drill deleted a key without ending its lease. */
  deleted(key: string, now: Moment): void {
    const known = this.#registrations.get(key);
    if (known?.lost === null) [known.lost, known.anomaly] = [now, "deleted"];
  }

  /** Records that another client wrote or deleted a key, which is then no longer this client's. */
  takenOver(range: KeySpan, now: Moment): void {
    for (const registration of this.registrations()) {
      if (!rangeContainsKey(range, registration.key)) continue;
      registration.lost ??= now;
      registration.isOptional = true;
    }
  }

  /**
   * Records that a conditional write by `rival` failed on these keys. Any of them that this client
   * put conditionally is therefore a lock.
   */
  contendedBy(rival: LeaseTracker, compared: readonly KeySpan[]): void {
    for (const { key, rangeEnd } of compared) {
      const registration = this.#registrations.get(key);
      if (rangeEnd !== "" || registration?.isExclusive !== true) continue;
      registration.lock ??= singleKey(key);
      const lock = registration.lock;
      // A client joins a queued lock with its own key, so comparing another client's key is not an
      // attempt to acquire that lock.
      if (lock.rangeEnd === "") for (const each of [this, rival]) each.#addLock(lock);
    }
  }

  /**
   * Records the end of a role, such as leader. Keys put since `sinceUs` may have belonged to that
   * role, so they need not be restored, unless they replace earlier keys.
   */
  roleEnded(sinceUs: number): void {
    this.#census.clear();
    for (const each of this.#registrations.values()) {
      const isReplacement =
        each.restoredAtUs !== null && this.#keysOf(each.kind).some((it) => it.putAtUs < sinceUs);
      if (each.lock === null && each.putAtUs >= sinceUs && !isReplacement) each.isOptional = true;
    }
  }

  /** Records a watch on one key, with which a contender waits for its predecessor. */
  watchesKey(watched: string): void {
    for (const registration of this.#registrations.values()) {
      const { key, lock } = registration;
      if (lock !== null && key !== watched && rangeContainsKey(lock, watched))
        registration.isWaiting = true;
    }
  }

  /** Records that the predecessor `watched` has changed, so that the contender may hold the lock. */
  notifiedOf(watched: string): void {
    for (const registration of this.#registrations.values()) {
      const { lock, lease } = registration;
      if (lock !== null && rangeContainsKey(lock, watched) && lease.end === null) {
        registration.isWaiting = false;
      }
    }
  }

  rejected({ rejected }: ClientEventOf<"calls">, now: Moment): void {
    if (rejected.some(({ method }) => method === "LeaseRevoke" || method === "DeleteRange")) {
      this.#failedReleaseAtUs = now.atUs;
      this.#releaseLost(now);
    }
    const usesLease = rejected.some(
      ({ method, code }) => code === "NOT_FOUND" && !method.startsWith("Lease"),
    );
    if (this.#lostSession === null || !usesLease) return;
    this.#lostSession.rejectedSeconds += 1;
    this.#lostSession.rejectedAtUs = now.atUs;
  }

  /**
   * Records a possible gap in the observations: the node may have crashed before it reported that
   * the client had registered again.
   */
  nodeExited(now: Moment): void {
    const isLost = this.registrations().some(
      ({ lost, isOptional }) => lost !== null && !isOptional,
    );
    const isMoving = this.leases().some(
      ({ isUsed, grantedAtUs }) => !isUsed && now.atUs - grantedAtUs < SECOND_US,
    );
    if (isLost || isMoving) this.gap(now);
  }

  /** Records that writes or lease calls were not reported. */
  gap(now: Moment): void {
    this.#gapAtUs = now.atUs;
  }

  /**
   * Describes what must still be observed to confirm that the client's keys are stable, or returns
   * null. A lease must have been renewed since `sinceUs`, and a restored key must have outlived its
   * TTL.
   */
  unconfirmed(sinceUs: number, { atUs }: Moment): string | null {
    for (const { key, lease, lost, restoredAtUs } of this.#registrations.values()) {
      const { ttlUs } = lease;
      // Stop waiting after `EXPIRY_TTLS_MAX` TTLs: an unrenewed lease has then expired and become a
      // concern.
      const isExpected = atUs < Math.max(sinceUs, restoredAtUs ?? 0) + EXPIRY_TTLS_MAX * ttlUs;
      if (lost !== null || restoredAtUs === null || ttlUs > CONFIRMED_TTL_US_MAX || !isExpected)
        continue;
      if (atUs < restoredAtUs + ttlUs + EXPIRY_LAG_US) return `${keyText(key)} to last for its TTL`;
      if (lease.renewalCount === 0 || isRenewalOverdue(lease, atUs))
        return "the program to renew its lease";
    }
    const isUnrenewed = this.maintained().some(({ renewedAtUs, ttlUs }) => {
      return (
        renewedAtUs < sinceUs &&
        ttlUs <= CONFIRMED_TTL_US_MAX &&
        atUs < sinceUs + EXPIRY_TTLS_MAX * ttlUs
      );
    });
    return isUnrenewed ? "the program to renew its lease" : null;
  }

  /** @param isStandby true if other clients hold the locks for which this one contends. */
  concerns(situation: ClientSituation, isStandby: boolean): Concern[] {
    const concerns = this.#census.concerns(situation);
    for (const registration of this.registrations()) {
      const { key, lease, lock, lost, isWaiting } = registration;
      if (lost === null) continue;
      // A client may let a lease expire on purpose.
      const isAbandoned =
        lease.end?.how === "expired" && !lease.isReportedLost && this.#isSteady(registration);
      if (isAbandoned) this.#markTemporary(key);
      // A client that waits in the Lock service is visible only through its new, unused lease.
      const isQueued = lock !== null && isStandby && this.#hasUnusedLeaseSince(lease.renewedAtUs);
      registration.isOptional ||= isQueued;
      // A lock that another client has taken is kept for a while, to check the writes that follow.
      const isOver =
        registration.isOptional &&
        (lock === null || situation.now.atUs - lost.atUs > RECOVERY_TIMEOUT_US);
      // Drop a waiter's key too, because a waiter learns of the loss only when the lock is
      // released.
      if (isAbandoned || isWaiting || isOver) this.#registrations.delete(key);
      else if (!registration.isOptional)
        concerns.push(lostKeyConcern(registration, lost, this.#lossFacts(registration), situation));
    }
    const session = this.#lostSession;
    if (session === null || session.lease.end === null) return concerns;
    const facts = {
      hasGap: this.#gapAtUs >= session.lease.renewedAtUs,
      dismiss: () => void (this.#lostSession = null),
    };
    return [...concerns, lostSessionConcern(session, session.lease.end, facts, situation)];
  }

  #lossFacts(lost: KeyRegistration): KeyLossFacts {
    const { key, lease, putAtUs } = lost;
    return {
      hasGap: this.#gapAtUs >= putAtUs,
      isTemporary: this.#temporary.has(parentKeyPatternOf(key)),
      isPermanent: this.#isPermanent(lost),
      hasFailedRelease: this.#failedReleaseAtUs >= lease.renewedAtUs,
      hasNewLease: this.leases().some(({ grantedAtUs }) => grantedAtUs > lease.renewedAtUs),
      hasUnusedLease: this.#hasUnusedLeaseSince(lease.renewedAtUs),
      isFlapping: lost.relapseCount + Number(this.#hasRelapsed(lost)) >= RELAPSES_MAX,
      dismiss: () => void this.#registrations.delete(key),
    };
  }

  #put(change: KeyChange, isExclusive: boolean, claimed: KeySpan | null, now: Moment): void {
    const { key, leaseId, valueDigest } = change;
    const [known, lease] = [this.#registrations.get(key), this.#leases.get(leaseId)];
    const lock = (isExclusive ? (claimed ?? this.#locks.get(key)) : null) ?? known?.lock ?? null;
    if (known !== undefined && known.lease === lease && known.lost === null) {
      Object.assign(known, { valueDigest, lock });
      return;
    }
    if (lease === undefined) {
      // A put that names no lease may keep the lease of an existing key, but not of a lost one.
      if (known?.lost && leaseId === "") known.anomaly = "unleased";
      else if (known !== undefined) this.#retire(known);
      return;
    }
    const pattern = parentKeyPatternOf(key);
    const all = this.registrations();
    const isAtRisk = ({ lost, lease: own }: KeyRegistration): boolean =>
      lost !== null || (own !== lease && own.renewalCount > 0 && !this.#isCalm(own.renewedAtUs));
    // A key with a random name is recognized by its value.
    const relative =
      all.find((each) => parentKeyPatternOf(each.key) === pattern) ??
      all.find((each) => !lock && !each.lock && each.valueDigest === valueDigest && isAtRisk(each));
    const kind = relative?.kind ?? { steadyCount: 1 };
    const peers = this.#temporary.has(pattern) ? [] : this.#keysOf(kind);
    const relapses = peers
      .filter((each) => this.#hasRelapsed(each))
      .map((it) => it.relapseCount + 1);
    const unsteady = peers.find((each) => !this.#isSteady(each));
    const restoredAtUs = peers.some(isAtRisk) ? now.atUs : (unsteady?.restoredAtUs ?? null);
    if (all.some((each) => each.kind === kind && each.lost !== null)) this.restoredAtUs = now.atUs;
    // A new contender ends the period in which writes are checked against the lost lock.
    for (const each of all)
      if (each === known || (each.kind === kind && each.isOptional && each.lost))
        this.#retire(each);
    const flags = { isExclusive, isWaiting: false, isReleased: false, isOptional: false };
    const history = { putAtUs: now.atUs, restoredAtUs, relapseCount: Math.max(0, ...relapses) };
    const registration = { key, kind, valueDigest, lease, lock, lost: null, ...flags, ...history };
    this.#registrations.set(key, registration);
    if (lease.group === null) {
      const name = `renewed leases for keys like ${keyText(key)}`;
      lease.group = known?.lease.group ?? { id: `${lock?.key ?? pattern} ${valueDigest}`, name };
      lease.isReaction = this.#census.isRecovering(lease.group, now);
    }
    lease.isUsed = true;
    this.#countKeys(lease);
    if (lock === null) this.#reserved.set(key, singleKey(key));
    else this.#addLock(lock);
    const hasFailed = Math.max(this.#disturbedAtUs(), this.lostAtUs) > -Infinity;
    if (now.atUs < this.#startupEndsAtUs && !hasFailed) this.addToSteadyKeys(this.#steadyKeys);
    for (const each of [this.#registrations, this.#reserved, this.#steadyKeys]) {
      dropOldest(each, REGISTRATIONS_MAX);
    }
  }

  /** Returns the keys of a kind that the client must keep, in the order of their puts. */
  #keysOf(kind: KeyKind): readonly KeyRegistration[] {
    return this.registrations().filter((each) => each.kind === kind && !each.isOptional);
  }

  /** Counts the kinds of a lease's keys, and forgets the lost keys that they no longer lack. */
  #countKeys(lease: Lease): void {
    const own = this.registrations().filter((each) => each.lease === lease && !each.isOptional);
    for (const kind of new Set(own.map((each) => each.kind))) {
      const keys = this.#keysOf(kind);
      const live = keys.filter((each) => each.lost === null);
      const newest = keys.at(-1)!;
      // Only renewals show that the client wants older leases' keys in addition to the newest key.
      const kept = live.filter(
        (it) => it.lease === newest.lease || it.lease.renewedAtUs > newest.putAtUs,
      );
      kind.steadyCount = Math.min(kind.steadyCount, keys.length);
      if (newest.restoredAtUs === null) kind.steadyCount = Math.max(kind.steadyCount, kept.length);
      const isTemporary = this.#temporary.has(parentKeyPatternOf(newest.key));
      const successors = isTemporary ? live : live.filter(isMeantToLast);
      const missingCount = Math.max(0, kind.steadyCount - successors.length);
      const lost = keys.filter((each) => each.lost !== null).toReversed();
      for (const each of lost.slice(missingCount)) this.#retire(each);
    }
  }

  /** Counts the leases of a group, except those that the client has left to expire. */
  #countLeases({ group }: Lease, now: Moment, isReleased = false): void {
    if (group === null) return;
    const alike = this.leases().filter((it) => it.group?.id === group.id && it.renewalCount > 0);
    const kept = alike.filter(
      (each, at) =>
        each.renewedAtUs > (alike[at + 1]?.grantedAtUs ?? 0) && !isRenewalOverdue(each, now.atUs),
    );
    this.#census.record(group, kept.length, isReleased || alike.at(-1)?.isReaction === false, now);
  }

  #isCalm(atUs: number): boolean {
    return atUs - this.#disturbedAtUs() >= REACTION_WINDOW_US;
  }

  #hasRelapsed({ lease: { end, renewalCount, grantedAtUs } }: KeyRegistration): boolean {
    return end?.how === "expired" && renewalCount === 0 && this.#disturbedAtUs() < grantedAtUs;
  }

  #addLock(lock: KeySpan): void {
    this.#locks.set(lock.key, lock);
    dropOldest(this.#locks, REGISTRATIONS_MAX);
  }

  /** Forgets a key that another one replaces. Its lease may still expire, which harms nothing. */
  #retire({ key, lease }: KeyRegistration): void {
    this.#registrations.delete(key);
    lease.isUsed = this.registrations().some((each) => each.lease === lease);
  }

  /** Returns true if the lease was renewed since the last failure, and a restored key has outlived its TTL. */
  #isSteady({ lease: { renewedAtUs, ttlUs }, restoredAtUs }: KeyRegistration): boolean {
    return renewedAtUs > Math.max(this.#disturbedAtUs(), (restoredAtUs ?? -Infinity) + ttlUs);
  }

  /**
   * Records that the client removed a key. The removal counts as deliberate if `#isSteady` holds,
   * or if it ends a task.
   */
  #release(registration: KeyRegistration, now: Moment): void {
    const { key, lease, lock, lost } = registration;
    const isUnprompted = this.#isCalm(now.atUs) && this.#isSteady(registration);
    if (lost === null && (isUnprompted || this.#endsWithTask(registration, now)))
      this.#markTemporary(key);
    const wasMaintained =
      isMeantToLast(registration) &&
      (lock !== null || this.#isPermanent(registration) || isOld(registration, now.atUs)) &&
      !this.#temporary.has(parentKeyPatternOf(key));
    if (lost === null && !wasMaintained) this.#registrations.delete(key);
    registration.lost ??= now;
    registration.isReleased = true;
    this.#countKeys(lease);
  }

  /** Records that the client tried to give up an unknown key, presumably one that it had lost. */
  #releaseLost(now: Moment): void {
    for (const each of this.#registrations.values()) {
      if (each.lost === null) continue;
      if (this.#endsWithTask(each, now)) this.#markTemporary(each.key);
      if (!this.#isPermanent(each)) each.isReleased = true;
    }
  }

  /** Returns true if the client put the key during the task that it has just finished. */
  #endsWithTask({ putAtUs }: KeyRegistration, { atUs }: Moment): boolean {
    const { fromUs, toUs } = this.#lastTask;
    return fromUs < putAtUs && putAtUs < toUs && atUs - toUs < TASK_CLEANUP_US;
  }

  #markTemporary(key: string): void {
    const pattern = parentKeyPatternOf(key);
    this.#temporary.add(pattern);
    dropOldest(this.#temporary, REGISTRATIONS_MAX);
    if (this.#isLacking(key)) this.#steadyKeys.delete(pattern);
  }

  #isPermanent({ key, lock }: KeyRegistration): boolean {
    return lock === null && this.#isLacking(key);
  }

  /** Returns true if, without this key, the client has fewer such keys than in its steady state. */
  #isLacking(key: string): boolean {
    const pattern = parentKeyPatternOf(key);
    const alike = this.#liveKeysByPattern().get(pattern) ?? [];
    return alike.filter((each) => each.key !== key).length < (this.#steadyKeys.get(pattern) ?? 0);
  }

  #liveKeysByPattern(): ReadonlyMap<string, readonly KeyRegistration[]> {
    const live = this.registrations().filter(({ lost }) => lost === null);
    return Map.groupBy(live, ({ key }) => parentKeyPatternOf(key));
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
