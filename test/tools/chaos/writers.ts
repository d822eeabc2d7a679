/**
 * A workload that writes each key only once. At the end, every acknowledged write must be present,
 * and no write may have been applied twice.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { WatchedEvent } from "@raftarium/checker";
import { openSession, type RaftClient, type WriteSession } from "@raftarium/client";
import { bytesOf, textOf } from "./text.ts";

/**
 * The interval between writes to each node. The load is open-loop, because a blocked client would
 * not notice when the cluster recovers.
 */
const EVERY_MS = 100;
const PATIENCE_MS = 1000;
/**
 * The timeout of a write in a session, which is deduplicated and can be retried until its outcome
 * is known.
 */
const SESSION_PATIENCE_MS = 30_000;
const SESSION_REST_MS = 50;
const PAGE = 1000n;

export const ONCE_PREFIX = "once-";
const AFTER_PREFIX = "once.";
const valueOf = (key: string): string => `value of ${key}`;

export class OnceWriters {
  readonly acknowledged = new Set<string>();
  /** The number of session writes that were sent more than once. */
  repeatedCount = 0;
  readonly #wrote: () => void;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];

  /**
   * @param clients one client per node
   * @param anyNode a client that fails over among all nodes, used for the session writes
   * @param onAcknowledged called for each acknowledged write
   */
  constructor(clients: readonly RaftClient[], anyNode: RaftClient, wrote: () => void) {
    this.#wrote = wrote;
    this.#loops = [
      ...clients.map((client, index) => this.#write(client, index + 1)),
      this.#writeInSessions(anyNode),
    ];
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  async #write(client: RaftClient, hostId: number): Promise<void> {
    const underWay = new Set<Promise<void>>();
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const key = `${ONCE_PREFIX}${hostId}-${round}`;
      const write = this.#put(client, key, PATIENCE_MS).then(() => void underWay.delete(write));
      underWay.add(write);
      await pause(EVERY_MS);
    }
    await Promise.all(underWay);
  }

  async #writeInSessions(client: RaftClient): Promise<void> {
    let session: WriteSession | null = null;
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      if (session === null) {
        const opened = await openSession(client);
        session = opened.outcome === "ok" ? opened.value : null;
      } else {
        const key = `${ONCE_PREFIX}session-${round}`;
        if (!(await this.#put(session, key, SESSION_PATIENCE_MS))) session = null;
      }
      await pause(SESSION_REST_MS);
    }
  }

  async #put(client: Pick<RaftClient, "put">, key: string, timeoutMs: number): Promise<boolean> {
    const pair = { key: bytesOf(key), value: bytesOf(valueOf(key)) };
    const answer = await client.put(pair, { timeoutMs });
    if (timeoutMs === SESSION_PATIENCE_MS && answer.attempts > 1) this.repeatedCount += 1;
    if (answer.outcome !== "ok") return false;
    this.acknowledged.add(key);
    this.#wrote();
    return true;
  }

  /** The workload's keys as `check` read them from the store. */
  readonly found: WatchedEvent[] = [];

  /**
   * Returns descriptions of lost, duplicated and altered writes, or null if the store did not
   * respond.
   */
  async judge(client: RaftClient): Promise<readonly string[] | null> {
    const missing = new Set(this.acknowledged);
    const wrong: string[] = [];
    let from = ONCE_PREFIX;
    for (;;) {
      const request = { key: bytesOf(from), rangeEnd: bytesOf(AFTER_PREFIX), limit: PAGE };
      const answer = await client.range(request);
      if (answer.outcome !== "ok") return null;
      const { kvs, more } = answer.value;
      for (const { key, value, version, modRevision } of kvs) {
        from = textOf(key);
        this.found.push({ key: from, value: textOf(value), revision: Number(modRevision) });
        missing.delete(from);
        if (version !== 1n) wrong.push(`${from} was written once but applied ${version} times`);
        if (textOf(value) !== valueOf(from))
          wrong.push(`${from} has a value that was never written`);
      }
      if (!more) break;
      from += "\0";
    }
    if (missing.size === 0) return wrong;
    const examples = [...missing].slice(0, 3).join(", ");
    const all = `${missing.size} of ${this.acknowledged.size} acknowledged writes are lost: ${examples}`;
    return [missing.size > 3 ? `${all}, …` : all, ...wrong];
  }
}
