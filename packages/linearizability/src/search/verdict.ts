/** The verdict of a search, and the limits on its cost. */

export type Verdict = "ok" | "illegal" | "unknown";

/** Limits on a search. If one is exceeded, the verdict is `unknown`. */
export interface SearchLimits {
  /** Maximum number of configurations to visit. */
  readonly budget: number;
  /** Polled periodically. Returning true stops the search. */
  readonly isOutOfTime: () => boolean;
}
