/**
 * A workload of 1,000 watches and 100 clients that contend for locks. All of them fail over among
 * the nodes.
 */
import { setTimeout as pause } from "node:timers/promises";
import { setMaxListeners } from "node:events";
import { lock, watch, type RaftClient } from "@raftarium/client";
import { WatchChecker, type WatchedEvent, type KeyWrite } from "@raftarium/checker";
import { UNIQUE_KEY_PREFIX } from "./unique-write-workload.ts";
import { bytesOf, textOf } from "./text.ts";

const WATCHES = 1000;
const LOCK_CLIENTS = 100;
const LOCKS = 10;
const TTL_SECONDS = 3;
const LOCK_TIMEOUT_MS = 20_000;
const WORK_MS = 300;
/** The clients start at staggered times within this period. */
const RAMP_UP_MS = 5000;
/** After the last write, every watch must receive its events within this time. */
const WATCH_TIMEOUT_MS = 20_000;
const VIOLATIONS_SHOWN_MAX = 3;

interface WatchState {
  readonly prefix: string;
  readonly events: WatchedEvent[];
}

export class WatchAndLockWorkload {
  readonly #client: RaftClient;
  readonly #firstRevision: number;
  readonly #watches: readonly WatchState[];
  readonly #watchLoops: readonly Promise<void>[];
  readonly #lockLoops: readonly Promise<void>[];
  readonly #stopWatches = new AbortController();
  #isStopping = false;
  /**
   * Maps each lock to the client that believes it is the holder. `#fences` maps each lock to its
   * latest fencing token.
   */
  readonly #holders = new Map<string, number>();
  readonly #fences = new Map<string, bigint>();
  readonly #violations: string[] = [];
  lockedCount = 0;

  /** @param revision the current revision of the store */
  constructor(client: RaftClient, revision: number, hostCount: number) {
    this.#client = client;
    this.#firstRevision = revision + 1;
    setMaxListeners(0, this.#stopWatches.signal);
    this.#watches = Array.from({ length: WATCHES }, (_, at) => {
      // Each prefix matches about 1 % of one host's writes.
      const prefix = `${UNIQUE_KEY_PREFIX}${(at % hostCount) + 1}-${10 + (at % 90)}`;
      return { prefix, events: [] };
    });
    this.#watchLoops = this.#watches.map((one, at) =>
      pause((at / WATCHES) * RAMP_UP_MS).then(() => this.#watch(one)),
    );
    this.#lockLoops = Array.from({ length: LOCK_CLIENTS }, (_, at) =>
      pause((at / LOCK_CLIENTS) * RAMP_UP_MS).then(() => this.#contendForLock(at)),
    );
  }

  get eventCount(): number {
    return this.#watches.reduce((count, { events }) => count + events.length, 0);
  }

  async #watch({ prefix, events }: WatchState): Promise<void> {
    const options = {
      key: bytesOf(prefix),
      // ':' sorts directly after '9', so the range covers every numeric suffix.
      rangeEnd: bytesOf(`${prefix}:`),
      fromRevision: BigInt(this.#firstRevision),
      signal: this.#stopWatches.signal,
    };
    try {
      for await (const { revision, key, kv } of watch(this.#client, options)) {
        const value = kv === null ? null : textOf(kv.value);
        events.push({ revision: Number(revision), key: textOf(key), value });
      }
    } catch (error) {
      this.#violations.push(`the watch on ${prefix} failed: ${(error as Error).message}`);
    }
  }

  async #contendForLock(clientId: number): Promise<void> {
    const name = `turn-${clientId % LOCKS}`;
    while (!this.#isStopping) {
      const options = { ttlSeconds: TTL_SECONDS, timeoutMs: LOCK_TIMEOUT_MS };
      const locked = await lock(this.#client, bytesOf(name), options);
      if (locked.outcome === "ok" && !locked.value.lost.aborted) {
        const { fence, lost, release } = locked.value;
        this.#recordAcquired(name, clientId, fence);
        lost.addEventListener("abort", () => this.#recordReleased(name, clientId), { once: true });
        await pause(WORK_MS);
        this.#recordReleased(name, clientId);
        await release();
      }
      await pause(WORK_MS);
    }
  }

  #recordAcquired(name: string, clientId: number, fence: bigint): void {
    this.lockedCount += 1;
    const other = this.#holders.get(name);
    if (other !== undefined) {
      this.#violations.push(
        `clients ${other} and ${clientId} both hold the lock ${name} with unexpired leases`,
      );
    }
    const before = this.#fences.get(name) ?? 0n;
    if (fence <= before)
      this.#violations.push(
        `the fencing token of lock ${name} did not increase: ${fence} followed ${before}`,
      );
    this.#holders.set(name, clientId);
    this.#fences.set(name, fence);
  }

  #recordReleased(name: string, clientId: number): void {
    if (this.#holders.get(name) === clientId) this.#holders.delete(name);
  }

  /** Stops the lock clients. The watches keep running until `check` is called. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#lockLoops);
  }

  /**
   * Waits for the watches to catch up, stops them, and returns descriptions of the watch and lock
   * violations.
   *
   * @param written the final contents of the watched keys, each of which was written once
   */
  async check(written: readonly (KeyWrite & { readonly revision: number })[]): Promise<string[]> {
    const byRevision = new Map(written.map((one) => [one.revision, [one]]));
    const last = Math.max(0, ...byRevision.keys());
    const endMs = performance.now() + WATCH_TIMEOUT_MS;
    const expected = this.#watches.map(
      ({ prefix }) =>
        written.filter(
          ({ key, revision }) => key.startsWith(prefix) && revision >= this.#firstRevision,
        ).length,
    );
    const isBehind = ({ events }: WatchState, at: number): boolean => events.length < expected[at]!;
    while (this.#watches.some(isBehind) && performance.now() < endMs) await pause(WORK_MS);
    this.#stopWatches.abort();
    await Promise.all(this.#watchLoops);
    const problems = this.#watches.flatMap(({ prefix, events }) => {
      const wants = ({ key }: KeyWrite): boolean => key.startsWith(prefix);
      const checker = new WatchChecker(
        this.#firstRevision,
        (revision) => byRevision.get(revision) ?? [],
        wants,
      );
      return checker.checkEvents(events) ?? checker.checkProgress(last) ?? [];
    });
    const all = [...this.#violations, ...problems];
    return all.length <= VIOLATIONS_SHOWN_MAX
      ? all
      : [...all.slice(0, VIOLATIONS_SHOWN_MAX), `… and ${all.length - VIOLATIONS_SHOWN_MAX} more`];
  }
}
