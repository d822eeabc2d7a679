/** A workload of clients that write unique keys and record which writes were acknowledged. */
import { expect } from "vitest";
import { eventually } from "./spawn.ts";

/** The key-value API that the writers use, such as a playground's. */
export interface WriterStore {
  put(key: string, value: string): Promise<void>;
  get(key: string): Promise<string | null>;
}

/** The delay between two writes of one writer. */
const WRITE_DELAY_MS = 50;

/** The number of concurrent readers that verify the acknowledged writes at the end. */
const READER_COUNT = 8;

export class Writers {
  readonly acknowledged = new Map<string, string>();
  readonly #store: WriterStore;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];

  constructor(store: WriterStore, prefix: string, count: number) {
    this.#store = store;
    this.#loops = Array.from({ length: count }, (_, index) => this.#write(`${prefix}-${index}`));
  }

  async #write(name: string): Promise<void> {
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const key = `${name}-${round}`;
      try {
        await this.#store.put(key, `value of ${key}`);
        this.acknowledged.set(key, `value of ${key}`);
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
