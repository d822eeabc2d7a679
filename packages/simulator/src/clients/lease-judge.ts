/**
 * Whether leases live for as long as they should, and nobody has a lock that is another's. Time is what nodes
 * count: the clock of one may be wrong, and a holder who heeds its lease gives up when the fastest of them could
 * have ended it.
 */
import type { InvariantChecker } from "@raftarium/checker";
import { encodeCommand } from "@raftarium/kv";
import type { Fleet } from "../environment/fleet.ts";
import type { ServiceWatch, TickCount } from "../environment/kv-services.ts";
import { fingerprintOf } from "../base/trace.ts";

type Revocation = Parameters<ServiceWatch["revokes"]>[1] & { readonly atTicks: number };

/** What all nodes had counted at some moment. */
type Moment = ReadonlyMap<TickCount, number>;

interface Judged {
  readonly ttlTicks: number;
  /** When its holder last asked for what it then got: the whole time. */
  sent: Moment;
  /** Proposed by nodes that found it to be over. */
  readonly revocations: Revocation[];
  /** Its holder has it ended. */
  isGivenUp: boolean;
  endedBy: Revocation | null;
}

export class LeaseJudge {
  readonly #checker: InvariantChecker;
  readonly #fleet: () => Fleet;
  readonly #tickUs: number;
  readonly #leases = new Map<bigint, Judged>();
  readonly #byRevocation = new Map<number, bigint>();
  /** Who has each lock, as far as they know: by its name, a lease. */
  readonly #locks = new Map<string, bigint>();

  constructor(checker: InvariantChecker, fleet: () => Fleet, tickUs: number) {
    this.#checker = checker;
    this.#fleet = fleet;
    this.#tickUs = tickUs;
  }

  now(): Moment {
    return new Map(this.#fleet().all.map(({ ticks }) => [ticks, ticks.count]));
  }

  /** Somebody is about to ask for it. */
  begin(id: bigint, ttl: number): void {
    const ttlTicks = Math.floor((ttl * 1_000_000) / this.#tickUs);
    const nothing = { revocations: [], isGivenUp: false, endedBy: null };
    this.#leases.set(id, { ttlTicks, sent: this.now(), ...nothing });
    this.#byRevocation.set(fingerprintOf(encodeCommand({ kind: "lease-revoke", id })), id);
  }

  /** Its holder was answered that it has its whole time, and had asked for it at `sent`. */
  renewed(id: bigint, sent: Moment): void {
    const lease = this.#leases.get(id)!;
    lease.sent = sent;
    this.#demandWhole(id, lease);
  }

  giveUp(id: bigint): void {
    this.#leases.get(id)!.isGivenUp = true;
  }

  revokes(command: Uint8Array, by: Parameters<ServiceWatch["revokes"]>[1]): void {
    const lease = this.#leases.get(this.#byRevocation.get(fingerprintOf(command)) ?? 0n);
    lease?.revocations.push({ ...by, atTicks: by.ticks.count });
  }

  /** Its end is committed: an entry of `term`. */
  ended(id: bigint, term: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.endedBy !== null) return;
    lease.endedBy = lease.revocations.findLast((one) => one.term === term) ?? null;
    this.#demandWhole(id, lease);
  }

  #demandWhole(id: bigint, { ttlTicks, endedBy, sent, isGivenUp }: Judged): void {
    if (endedBy === null || isGivenUp) return;
    const { ticks, atTicks, ledTicks } = endedBy;
    const sinceRenewed = atTicks - (sent.get(ticks) ?? 0);
    if (Math.min(sinceRenewed, ledTicks) >= ttlTicks) return;
    this.#report(
      "whole leases",
      `lease ${id.toString(16)} of ${ttlTicks} ticks was ended by a node that had counted ` +
        `${sinceRenewed} since its holder asked for the whole time, and had led for ${ledTicks}`,
    );
  }

  /** No node can have ended it yet, as far as its holder knows. */
  isHeld(id: bigint): boolean {
    const { ttlTicks, sent, isGivenUp } = this.#leases.get(id)!;
    const { all } = this.#fleet();
    return !isGivenUp && all.every(({ ticks }) => ticks.count - (sent.get(ticks) ?? 0) < ttlTicks);
  }

  locked(name: string, id: bigint): void {
    const other = this.#locks.get(name);
    this.#locks.set(name, id);
    if (other === undefined || other === id || !this.isHeld(other)) return;
    const who = `leases ${other.toString(16)} and ${id.toString(16)}`;
    this.#report("locks exclude", `${who} both have the lock ${name}, and both are still alive`);
  }

  /** Its holder is about to let go of it. */
  unlock(name: string, id: bigint): void {
    if (this.#locks.get(name) === id) this.#locks.delete(name);
  }

  #report(invariant: "whole leases" | "locks exclude", explanation: string): void {
    this.#checker.report({ invariant, explanation, nodeIds: [] });
  }
}
