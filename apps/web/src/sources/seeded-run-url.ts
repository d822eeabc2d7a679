/** Reads the URL of a seeded run, whose source loads only when a URL names one. */

export interface SeededRun {
  readonly seed: number;
  readonly nodeCount: number;
  readonly seconds: number;
  /** The hash of the run for which the link was made. Links of 0.3.0 and earlier have none. */
  readonly traceHash: string | null;
  /** True for an edited core, which `simulate` checks in the same way. A link cannot set this. */
  readonly allowsResends?: boolean;
}

/** Parses the run's parameters from the URL, or returns null if the URL specifies no seeded run. */
export function parseSeededRun(parameters: URLSearchParams): SeededRun | null {
  const seed = parameters.get("life");
  if (seed === null) return null;
  return {
    seed: Number(seed),
    nodeCount: Number(parameters.get("nodes") ?? 5),
    seconds: Number(parameters.get("seconds") ?? 20),
    traceHash: parameters.get("trace"),
  };
}
