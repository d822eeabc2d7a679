/**
 * Checks that no lease expires early and that locks are mutually exclusive. Time is measured in
 * each node's ticks, because clocks may be faulty. A holder is assumed to give up its lock once the
 * fastest node could have expired its lease.
 */
import type { InvariantChecker } from "@raftarium/checker";
import { encodeCommand } from "@raftarium/kv";
import type { Fleet } from "@raftarium/sim-environment/environment/fleet";
import type {
  LeadingLessor,
  Revoker,
  TickCount,
} from "@raftarium/sim-environment/base/environment";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";

type Revocation = Revoker & { readonly atTicks: number };

/** The tick count of every node at one point in time. */
type TickCounts = ReadonlyMap<TickCount, number>;

interface TrackedLease {
  readonly ttlTicks: number;
  /** The time at which the holder sent its last successful grant or renewal. */
  sent: TickCounts;
  /** Revocations proposed by nodes that considered the lease expired. */
  readonly revocations: Revocation[];
  /** True if the holder revoked the lease itself. */
  isGivenUp: boolean;
  endedBy: Revocation | null;
}

export class LeaseChecker {
  readonly #checker: InvariantChecker;
  readonly #fleet: () => Fleet;
  readonly #tickUs: number;
  readonly #leases = new Map<bigint, TrackedLease>();
  readonly #byRevocation = new Map<number, bigint>();
  /** Maps each lock name to the lease of the client that believes it holds the lock. */
  readonly #locks = new Map<string, bigint>();
  /** The lessor of the highest term, which alone can still commit a revocation. */
  #lessor: LeadingLessor | null = null;

  constructor(checker: InvariantChecker, fleet: () => Fleet, tickUs: number) {
    this.#checker = checker;
    this.#fleet = fleet;
    this.#tickUs = tickUs;
  }

  now(): TickCounts {
    return new Map(this.#fleet().processes.map(({ ticks }) => [ticks, ticks.count]));
  }

  /** Starts tracking a lease before its grant is requested. */
  begin(id: bigint, ttl: number): void {
    const ttlTicks = Math.floor((ttl * 1_000_000) / this.#tickUs);
    const nothing = { revocations: [], isGivenUp: false, endedBy: null };
    this.#leases.set(id, { ttlTicks, sent: this.now(), ...nothing });
    this.#byRevocation.set(fingerprintOf(encodeCommand({ kind: "lease-revoke", id })), id);
  }

  /** Records a successful grant or renewal that was sent at `sent`. */
  renewed(id: bigint, sent: TickCounts): void {
    const lease = this.#leases.get(id)!;
    lease.sent = sent;
    this.#checkFullTtl(id, lease);
    this.#checkHonored(id, lease);
  }

  leads(lessor: LeadingLessor): void {
    if (lessor.term > (this.#lessor?.term ?? 0)) this.#lessor = lessor;
  }

  /**
   * Checks that the latest leader will honor an acknowledged renewal. Waiting for an early revocation
   * would miss most lost renewals, because the holder's next one usually arrives in time.
   */
  #checkHonored(id: bigint, { ttlTicks, sent }: TrackedLease): void {
    if (this.#lessor === null) return;
    const { term, ticks } = this.#lessor;
    const honoredTicks = (this.#lessor.expiryTicksOf(id) ?? Infinity) - (sent.get(ticks) ?? 0);
    if (honoredTicks >= ttlTicks) return;
    this.#report(
      "whole leases",
      `a renewal of lease ${id.toString(16)} was acknowledged for ${ttlTicks} ticks, but the leader ` +
        `of term ${term} honors only ${honoredTicks} of them`,
    );
  }

  giveUp(id: bigint): void {
    this.#leases.get(id)!.isGivenUp = true;
  }

  revokes(command: Uint8Array, by: Revoker): void {
    const lease = this.#leases.get(this.#byRevocation.get(fingerprintOf(command)) ?? 0n);
    lease?.revocations.push({ ...by, atTicks: by.ticks.count });
  }

  /** Records that the lease's revocation was committed in an entry of `term`. */
  ended(id: bigint, term: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.endedBy !== null) return;
    lease.endedBy = lease.revocations.findLast((one) => one.term === term) ?? null;
    this.#checkFullTtl(id, lease);
  }

  #checkFullTtl(id: bigint, { ttlTicks, endedBy, sent, isGivenUp }: TrackedLease): void {
    if (endedBy === null || isGivenUp) return;
    const { ticks, atTicks, ledTicks } = endedBy;
    const sinceRenewed = atTicks - (sent.get(ticks) ?? 0);
    if (Math.min(sinceRenewed, ledTicks) >= ttlTicks) return;
    this.#report(
      "whole leases",
      `lease ${id.toString(16)} with a TTL of ${ttlTicks} ticks was revoked by a node that had counted ` +
        `${sinceRenewed} ticks since the last renewal and had been leader for ${ledTicks}`,
    );
  }

  /** Returns true if the lease's holder can be sure that no node has expired the lease yet. */
  isHeld(id: bigint): boolean {
    const { ttlTicks, sent, isGivenUp } = this.#leases.get(id)!;
    const all = this.#fleet().processes;
    return !isGivenUp && all.every(({ ticks }) => ticks.count - (sent.get(ticks) ?? 0) < ttlTicks);
  }

  locked(name: string, id: bigint): void {
    const other = this.#locks.get(name);
    this.#locks.set(name, id);
    if (other === undefined || other === id || !this.isHeld(other)) return;
    const holders = `leases ${other.toString(16)} and ${id.toString(16)}`;
    this.#report("locks exclude", `${holders} both hold the lock ${name}, and neither has expired`);
  }

  /** Records that the holder is about to release the lock. */
  unlock(name: string, id: bigint): void {
    if (this.#locks.get(name) === id) this.#locks.delete(name);
  }

  #report(invariant: "whole leases" | "locks exclude", explanation: string): void {
    this.#checker.report({ invariant, explanation, nodeIds: [] });
  }
}
