/**
 * A workload of clients that write unique keys and record which writes were acknowledged and when.
 */
import { open } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { eventually } from "./spawn.ts";

/** The key-value API that the writers use, such as a playground's. */
export interface Store {
  put(key: string, value: string): Promise<void>;
  get(key: string): Promise<string | null>;
}

/**
 * Measures stalls of the host, so that tests do not blame the cluster for delays caused by other
 * load. The monitor repeatedly writes and fsyncs a few bytes, as the nodes do.
 */
export class StallMonitor {
  readonly #beats: number[] = [performance.now()];
  readonly #stopping = new AbortController();
  readonly #beating: Promise<void>;

  /** @param directory the directory for the monitor's probe file. */
  constructor(directory: string) {
    this.#beating = this.#beat(join(directory, "pulse"));
  }

  async #beat(path: string): Promise<void> {
    const file = await open(path, "w");
    while (!this.#stopping.signal.aborted) {
      await file.write("beat", 0);
      await file.datasync();
      this.#beats.push(performance.now());
      await new Promise((resolve) => setTimeout(resolve, BEAT_MS));
    }
    await file.close();
  }

  /**
   * Returns the longest gap in ms between two probe writes since `sinceMs`, a `performance.now()`
   * timestamp.
   */
  longestStallMs(sinceMs: number): number {
    return longestGap([sinceMs, ...this.#beats.filter((atMs) => atMs >= sinceMs)]);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#beating;
  }
}

const BEAT_MS = 20;

function longestGap(times: readonly number[]): number {
  let longest = 0;
  for (const [at, time] of [...times, performance.now()].entries()) {
    longest = Math.max(longest, time - (times[at - 1] ?? time));
  }
  return longest;
}

/** The delay between two writes of one writer. */
const WRITE_DELAY_MS = 10;

/** The number of concurrent readers that verify the acknowledged writes at the end. */
const READER_COUNT = 8;

export class Writers {
  readonly acknowledged = new Map<string, string>();
  /** The `performance.now()` timestamp of each acknowledgement. */
  readonly #acknowledgedAt: number[] = [];
  readonly #store: Store;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];

  constructor(store: Store, prefix: string, count: number) {
    this.#store = store;
    this.#loops = Array.from({ length: count }, (_, index) => this.#write(`${prefix}-${index}`));
  }

  async #write(name: string): Promise<void> {
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const key = `${name}-${round}`;
      try {
        await this.#store.put(key, `value of ${key}`);
        this.acknowledged.set(key, `value of ${key}`);
        this.#acknowledgedAt.push(performance.now());
      } catch {
        // The write failed or has an unknown outcome, so it does not have to be durable.
      }
      // Leave CPU time for nodes that are starting or holding an election.
      await new Promise((resolve) => setTimeout(resolve, WRITE_DELAY_MS));
    }
  }

  /** Waits until `count` more writes have been acknowledged. */
  waitForWrites(count: number): Promise<true> {
    const goal = this.acknowledged.size + count;
    return eventually(`${count} more acknowledged writes`, () => this.acknowledged.size >= goal);
  }

  /**
   * Returns the longest gap in ms between acknowledgements since `sinceMs`, a `performance.now()`
   * timestamp.
   */
  longestWriteGapMs(sinceMs: number): number {
    return longestGap([sinceMs, ...this.#acknowledgedAt.filter((atMs) => atMs >= sinceMs)]);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  async expectNothingLost(): Promise<void> {
    expect(this.acknowledged.size).toBeGreaterThan(0);
    // The readers share one iterator, so each key is read once.
    const writes = this.acknowledged.entries();
    const read = async (): Promise<void> => {
      for (const [key, value] of writes) expect(await this.#store.get(key), key).toBe(value);
    };
    await Promise.all(Array.from({ length: READER_COUNT }, read));
  }
}
