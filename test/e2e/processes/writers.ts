/** A workload of clients that write unique keys and record which writes were acknowledged. */
import { expect } from "vitest";
import { eventually } from "./spawn.ts";

/** The key-value API that the writers use, such as a playground's. */
export interface WriterStore {
  put(key: string, value: string): Promise<void>;
  get(key: string): Promise<string | null>;
}

/** The delay between two writes of one writer while the test waits for writes. */
const AWAITED_DELAY_MS = 20;

/** The number of concurrent readers that verify the acknowledged writes at the end. */
const READER_COUNT = 8;

export class Writers {
  readonly acknowledged = new Map<string, string>();
  readonly #store: WriterStore;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];
  readonly #delayMs: number;
  #awaitedCount = 0;

  /**
   * @param delayMs the delay between two writes at other times. At a high rate, a slow host gets more
   *   work the longer its nodes take to start.
   */
  constructor(store: WriterStore, prefix: string, count: number, delayMs = 300) {
    this.#delayMs = delayMs;
    this.#store = store;
    this.#loops = Array.from({ length: count }, (_, index) => this.#write(`${prefix}-${index}`));
  }

  async #write(name: string): Promise<void> {
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const key = `${name}-${round}`;
      let delayMs = this.#delayMs;
      try {
        await this.#store.put(key, `value of ${key}`);
        this.acknowledged.set(key, `value of ${key}`);
        if (this.acknowledged.size < this.#awaitedCount) delayMs = AWAITED_DELAY_MS;
      } catch {
        // The write failed or has an unknown outcome, so it does not have to be durable.
      }
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
  }

  /** Waits until `count` more writes have been acknowledged. */
  waitForWrites(count: number): Promise<true> {
    const goal = this.acknowledged.size + count;
    this.#awaitedCount = goal;
    return eventually(`${count} more acknowledged writes`, () => this.acknowledged.size >= goal);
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
