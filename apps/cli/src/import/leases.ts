/**
 * Copies leases to the target under their original ids, so that their holders can keep renewing
 * them after the cutover.
 */
import { setTimeout } from "node:timers/promises";
import { forEachConcurrently } from "./concurrency.ts";
import type { RemoteStore } from "./remote-store.ts";

interface CopiedLease {
  readonly ttlMs: number;
  renewedMs: number;
}

/** How often the source's leases are listed. */
const SYNC_INTERVAL_MS = 1000;
/** The delay between rounds of renewals. It is well below the shortest TTL. */
const RENEW_INTERVAL_MS = 250;
/** The number of leases that are copied or revoked at a time. Each needs two round trips. */
const LEASES_IN_FLIGHT = 64;

export class LeaseMirror {
  /**
   * True if a lease has expired on the target but not on the source, so the target has lost the
   * keys of that lease. The importer resets this flag when it begins a comparison.
   */
  hasExpired = false;
  readonly #source: RemoteStore;
  readonly #target: RemoteStore;
  readonly #copied = new Map<bigint, CopiedLease>();
  #lastSyncMs = Number.NEGATIVE_INFINITY;

  constructor(source: RemoteStore, target: RemoteStore) {
    this.#source = source;
    this.#target = target;
  }

  get size(): number {
    return this.#copied.size;
  }

  /**
   * Copies a lease to the target. Returns false if the lease has expired on the source, which means
   * that its keys are about to be deleted.
   */
  async copy(id: bigint): Promise<boolean> {
    if (this.#copied.has(id)) return true;
    const ttl = await this.#source.ttlOf(id);
    if (ttl === null) return false;
    await this.#target.grant(id, ttl);
    this.#copied.set(id, { ttlMs: Number(ttl) * 1000, renewedMs: performance.now() });
    return true;
  }

  /** Copies the leases that the target lacks. The id 0, which means no lease, is skipped. */
  async copyAll(ids: Iterable<bigint>): Promise<void> {
    const missing = [...new Set(ids)].filter((id) => id !== 0n && !this.#copied.has(id));
    await forEachConcurrently(missing, LEASES_IN_FLIGHT, (id) => this.copy(id));
  }

  /**
   * Grants the source's leases on the target, and revokes those that the source no longer has. Runs
   * at most once every `SYNC_INTERVAL_MS`.
   */
  async sync(): Promise<void> {
    if (performance.now() - this.#lastSyncMs < SYNC_INTERVAL_MS) return;
    this.#lastSyncMs = performance.now();
    const sourceIds = new Set(await this.#source.leases());
    await this.copyAll(sourceIds);
    const unlisted = [...this.#copied.keys()].filter((id) => !sourceIds.has(id));
    await forEachConcurrently(unlisted, LEASES_IN_FLIGHT, async (id) => {
      // The list of leases may come from a member that lags after a restart, so confirm with the
      // TTL, which comes from the leader.
      if ((await this.#source.ttlOf(id)) !== null) return;
      this.#copied.delete(id);
      await this.#target.revoke(id);
    });
  }

  /**
   * Renews the target's leases in the background, so that they outlive an outage of the source.
   * Returns a function that stops the renewals.
   */
  keepAlive(): () => Promise<void> {
    const stopping = new AbortController();
    const renewing = (async () => {
      while (!stopping.signal.aborted) {
        const nowMs = performance.now();
        const due = [...this.#copied].filter(
          ([, { ttlMs, renewedMs }]) => nowMs - renewedMs > ttlMs / 4,
        );
        await this.#renew(new Map(due));
        await setTimeout(RENEW_INTERVAL_MS);
      }
    })();
    return () => {
      stopping.abort();
      return renewing;
    };
  }

  /** Resolves once every lease has its full TTL again or is known to have expired. */
  async renewAll(): Promise<void> {
    const pending = new Map(this.#copied);
    for (;;) {
      await this.#renew(pending);
      if (pending.size === 0) return;
      // This call waits until the target is available, and throws on a permanent error such as a
      // failed login.
      await this.#target.size();
      await setTimeout(RENEW_INTERVAL_MS);
    }
  }

  /**
   * Renews the leases in `pending` on the target, and removes a lease from `pending` once the
   * target has responded for it.
   */
  async #renew(pending: Map<bigint, CopiedLease>): Promise<void> {
    const nowMs = performance.now();
    for (const [id, ttl] of await this.#target.renew([...pending.keys()])) {
      const copied = pending.get(id);
      pending.delete(id);
      // The lease may have been revoked or granted again while the request was in flight.
      if (copied === undefined || copied !== this.#copied.get(id)) continue;
      if (ttl > 0n) copied.renewedMs = nowMs;
      else {
        this.#copied.delete(id);
        this.hasExpired = true;
      }
    }
  }
}
