/**
 * A workload that writes each key only once. At the end, every acknowledged write must be present,
 * every failed write must be absent, and no write may have been applied twice.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { WatchedEvent } from "@raftarium/checker";
import { openSession, type RaftClient, type WriteSession } from "@raftarium/client";
import type { ChaosCluster } from "./cluster.ts";
import { bytesOf, textOf } from "./text.ts";

/**
 * The interval between writes to each node. The load is open-loop, because a blocked client would
 * not notice when the cluster recovers.
 */
const WRITE_INTERVAL_MS = 100;
const TIMEOUT_MS = 1000;
/**
 * The timeout of a write in a client session. Such a write is deduplicated, so it can be retried
 * until its outcome is known.
 */
const SESSION_TIMEOUT_MS = 30_000;
const SESSION_THINK_TIME_MS = 50;
const PAGE_SIZE = 1000n;
/** This error would prove that a write was not sent, if it were the write's own. */
const ABORT_REASON = Object.assign(new Error("connect ECONNREFUSED"), { syscall: "connect" });

export const UNIQUE_KEY_PREFIX = "once-";
const UNIQUE_KEY_RANGE_END = "once.";
const valueOf = (key: string): string => `value of ${key}`;

export class UniqueWriteWorkload {
  readonly acknowledged = new Set<string>();
  readonly failed = new Set<string>();
  abortedCount = 0;
  /** The number of session writes that were sent more than once. */
  retriedCount = 0;
  readonly #onAcknowledged: () => void;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];

  /** @param onAcknowledged called for each acknowledged write */
  constructor(
    { clients, anyNode, userClient }: Pick<ChaosCluster, "clients" | "anyNode" | "userClient">,
    onAcknowledged: () => void,
  ) {
    this.#onAcknowledged = onAcknowledged;
    this.#loops = [
      ...clients.map((client, index) => this.#write(client, `${index + 1}`)),
      this.#write(this.#withRandomAborts(userClient), "user"),
      this.#writeInSessions(anyNode),
    ];
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  #withRandomAborts(client: RaftClient): Pick<RaftClient, "put"> {
    return {
      put: async (request, options) => {
        const controller = new AbortController();
        // The delays are log-uniform, so that aborts hit both fast writes and slow logins.
        const timer = setTimeout(() => controller.abort(ABORT_REASON), TIMEOUT_MS ** Math.random());
        const response = await client.put(request, { ...options, signal: controller.signal });
        clearTimeout(timer);
        if (controller.signal.aborted) this.abortedCount += 1;
        return response;
      },
    };
  }

  async #write(client: Pick<RaftClient, "put">, writer: string): Promise<void> {
    const inFlight = new Set<Promise<void>>();
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const key = `${UNIQUE_KEY_PREFIX}${writer}-${round}`;
      const write = this.#put(client, key, TIMEOUT_MS).then(() => void inFlight.delete(write));
      inFlight.add(write);
      await pause(WRITE_INTERVAL_MS);
    }
    await Promise.all(inFlight);
  }

  async #writeInSessions(client: RaftClient): Promise<void> {
    let session: WriteSession | null = null;
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      if (session === null) {
        const opened = await openSession(client);
        session = opened.outcome === "ok" ? opened.value : null;
      } else {
        const key = `${UNIQUE_KEY_PREFIX}session-${round}`;
        if (!(await this.#put(session, key, SESSION_TIMEOUT_MS))) session = null;
      }
      await pause(SESSION_THINK_TIME_MS);
    }
  }

  async #put(client: Pick<RaftClient, "put">, key: string, timeoutMs: number): Promise<boolean> {
    const pair = { key: bytesOf(key), value: bytesOf(valueOf(key)) };
    const response = await client.put(pair, { timeoutMs });
    if (timeoutMs === SESSION_TIMEOUT_MS && response.attempts > 1) this.retriedCount += 1;
    if (response.outcome === "failed") this.failed.add(key);
    if (response.outcome !== "ok") return false;
    this.acknowledged.add(key);
    this.#onAcknowledged();
    return true;
  }

  /** The workload's keys as `check` read them from the store. */
  readonly found: WatchedEvent[] = [];

  /**
   * Returns descriptions of lost, duplicated, altered and wrongly failed writes, or null if the store
   * did not respond.
   */
  async check(client: RaftClient): Promise<readonly string[] | null> {
    const missing = new Set(this.acknowledged);
    const violations: string[] = [];
    let from = UNIQUE_KEY_PREFIX;
    for (;;) {
      const request = {
        key: bytesOf(from),
        rangeEnd: bytesOf(UNIQUE_KEY_RANGE_END),
        limit: PAGE_SIZE,
      };
      const response = await client.range(request);
      if (response.outcome !== "ok") return null;
      const { kvs, more } = response.value;
      for (const { key, value, version, modRevision } of kvs) {
        from = textOf(key);
        this.found.push({ key: from, value: textOf(value), revision: Number(modRevision) });
        missing.delete(from);
        if (this.failed.has(from)) violations.push(`${from} was reported as failed but applied`);
        if (version !== 1n)
          violations.push(`${from} was written once but applied ${version} times`);
        if (textOf(value) !== valueOf(from))
          violations.push(`${from} has a value that was never written`);
      }
      if (!more) break;
      from += "\0";
    }
    if (missing.size === 0) return violations;
    const examples = [...missing].slice(0, 3).join(", ");
    const all = `${missing.size} of ${this.acknowledged.size} acknowledged writes are lost: ${examples}`;
    return [missing.size > 3 ? `${all}, …` : all, ...violations];
  }
}
