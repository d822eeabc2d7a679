/** Shares the memory for responses among the reads that run at the same time. */
import { WorkBudget, type Steps } from "../steps.ts";
import { RESPONSE_BYTES_MAX, type ResponseMemory } from "../types.ts";

/**
 * The share of the response memory that a read may always use, however much other responses use.
 */
const GUARANTEED_SHARE = 1 / 8;

export class ReadMemoryBudget {
  readonly #bytesMax: number;
  /** The reads in progress, oldest first, each with the number of copies of its response. */
  readonly #reads = new Map<WorkBudget, number>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Runs a read whose response is limited to the memory not used by older reads and unsent
   * responses.
   */
  *run<Result>(
    { copies = 1, unsentBytes }: ResponseMemory,
    read: (budget: WorkBudget) => Steps<Result>,
  ): Steps<Result> {
    const limitOf = (own: WorkBudget | null): number => {
      const left = this.#bytesMax - (unsentBytes?.() ?? 0) - this.#bytesBefore(own);
      const bytes = Math.max(left, this.#bytesMax * GUARANTEED_SHARE);
      return Math.min(RESPONSE_BYTES_MAX, Math.floor(bytes / copies));
    };
    const budget: WorkBudget = new WorkBudget(limitOf(null), () => limitOf(budget));
    this.#reads.set(budget, copies);
    try {
      return yield* read(budget);
    } finally {
      this.#reads.delete(budget);
    }
  }

  #bytesBefore(own: WorkBudget | null): number {
    let bytes = 0;
    for (const [budget, copies] of this.#reads) {
      if (budget === own) break;
      bytes += copies * (budget.responseBytes + budget.sortedBytes);
    }
    return bytes;
  }
}
