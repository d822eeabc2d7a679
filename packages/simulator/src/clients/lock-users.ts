/**
 * The lock workload: clients contend for one lock, and some of them renew their leases too late.
 */
import type { Command } from "@raftarium/kv";
import { Retries } from "@raftarium/node";
import type { Run } from "./run.ts";
import { bytesOfAscii } from "../base/text.ts";
import { VirtualClient, linkTimes } from "./virtual-client.ts";
import { LeaseHolder } from "./lease-holder.ts";
import type { HolderPorts } from "./lease-holder.ts";
import type { LeaseJudge } from "./lease-judge.ts";

const LOCK = "claim/turn";
/** Lease IDs have 63 bits. Starting above 2^53 exposes any lossy conversion to a number. */
const FIRST_ID = (1n << 62n) + 1n;
const TTL_MIN = 2;
const TTL_MAX = 3;
const REST_US = 300_000;
const WORK_US = 500_000;
/**
 * Minimum wait for a lock before a client tries another node, since its node may be partitioned.
 */
const LINE_US_MIN = 200_000;
const LINE_US = 1_000_000;
/** Fraction of clients that stop renewing their lease until about the time it expires. */
const FORGETFUL_SHARE = 0.4;
const HURRIED_RENEWALS = 8;
const HURRY_US = 20_000;

export class LockUsers {
  readonly #run: Run;
  readonly #judge: LeaseJudge;
  readonly #ports: HolderPorts;
  #isOver = false;
  #isResting = false;
  #leaseCount = 0;

  constructor(run: Run, judge: LeaseJudge) {
    this.#run = run;
    this.#judge = judge;
    const { timeline, fleet, chance, sabotage, swarm } = run;
    const linkUs = linkTimes(chance);
    const client = new VirtualClient({
      timeline,
      fleet,
      linkUs,
      Retries: sabotage.Retries ?? Retries,
    });
    const nodeOf = (): number => chance.pick(fleet.all).nodeId;
    this.#ports = { timeline, fleet, client, linkUs, nodeOf };
    for (let count = 0; count < swarm.lockUserCount; count += 1) this.#rest();
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Pauses or resumes the workload so that queued requests can drain. */
  rest(resting: boolean): void {
    this.#isResting = resting;
  }

  #after(meanUs: number, task: () => void): void {
    const { timeline, chance } = this.#run;
    timeline.after(1 + chance.tail(meanUs), () => {
      if (!this.#isOver) task();
    });
  }

  #rest(): void {
    this.#after(REST_US, () => (this.#isResting ? this.#rest() : this.#begin()));
  }

  #begin(): void {
    const { chance, oracle, counts } = this.#run;
    const judge = this.#judge;
    this.#leaseCount += 1;
    const id = FIRST_ID + BigInt(this.#leaseCount);
    const ttl = chance.integer(TTL_MIN, TTL_MAX);
    judge.begin(id, ttl);
    oracle.expect({ kind: "lease-grant", id, ttl });
    oracle.expect({ kind: "lease-revoke", id }, (term) => judge.ended(id, term));
    const holder = new LeaseHolder(this.#ports, id, ttl, {
      renewing: () => {
        const sent = judge.now();
        return () => judge.renewed(id, sent);
      },
      lost: () => counts.add("lease lost"),
    });
    holder.grant((isGranted) => {
      if (!isGranted) return this.#rest();
      counts.add("lease granted");
      this.#put(holder, `client/${this.#leaseCount}`);
      if (chance.happens(FORGETFUL_SHARE)) this.#forget(holder);
      this.#lock(holder);
    });
  }

  /** Writes a second key that is attached to the lease, in addition to the lock key. */
  #put(holder: LeaseHolder, key: string): void {
    const value = bytesOfAscii("here");
    const put: Command = { kind: "put", key: bytesOfAscii(key), value, lease: holder.id };
    this.#run.oracle.expect(put);
    holder.put(put, () => undefined);
  }

  #lock(holder: LeaseHolder): void {
    const { chance, fleet, counts } = this.#run;
    const isOver = this.#isOver || this.#isResting;
    if (isOver || !holder.isHolding || !this.#judge.isHeld(holder.id)) {
      return this.#end(holder);
    }
    let isWaiting = true;
    const again = (): void => {
      if (!isWaiting) return;
      isWaiting = false;
      this.#lock(holder);
    };
    holder.lock(chance.pick(fleet.all).nodeId, bytesOfAscii(LOCK), (answer) => {
      if (!isWaiting) return;
      if (answer?.outcome !== "ok") return this.#after(REST_US, again);
      isWaiting = false;
      if (!this.#judge.isHeld(holder.id)) return this.#end(holder);
      counts.add("lock taken");
      this.#judge.locked(LOCK, holder.id);
      this.#work(holder, answer.key);
    });
    this.#run.timeline.after(LINE_US_MIN + chance.tail(LINE_US), () => {
      if (isWaiting) holder.leaveLine();
      again();
    });
  }

  #work(holder: LeaseHolder, key: Uint8Array): void {
    const { oracle } = this.#run;
    this.#after(WORK_US, () => {
      this.#judge.unlock(LOCK, holder.id);
      const unlock: Command = { kind: "delete-range", key };
      oracle.expect(unlock);
      holder.put(unlock, () => this.#end(holder));
    });
  }

  /** Suspends renewals until about the time the lease expires, and then sends a burst of them. */
  #forget(holder: LeaseHolder): void {
    const { chance, timeline } = this.#run;
    holder.isSleeping = true;
    const lateUs = holder.aliveUntilUs - timeline.nowUs() + chance.integer(0, 150_000);
    timeline.after(Math.max(0, lateUs), () => {
      holder.isSleeping = false;
      for (let count = 0; count < HURRIED_RENEWALS; count += 1) {
        timeline.after(count * HURRY_US, () => holder.renew(() => undefined));
      }
    });
  }

  /**
   * Ends a client's cycle. Half of the clients revoke their lease, and the others let it expire.
   */
  #end(holder: LeaseHolder): void {
    const { chance } = this.#run;
    if (chance.happens(0.5)) {
      this.#judge.unlock(LOCK, holder.id);
      this.#judge.giveUp(holder.id);
      holder.put({ kind: "lease-revoke", id: holder.id }, () => undefined);
    }
    holder.vanish();
    this.#rest();
  }
}
