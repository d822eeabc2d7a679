/** The URL of the simulation that a first visitor sees. */

/**
 * Returns the query of a new run, which has seed 42 and behaves like today's real nodes. A URL that
 * names a seed, a moment or an option runs with the switches of released links instead.
 */
export function newcomerUrl(nodeCount = 5): string {
  return `?simulate&nodes=${nodeCount}`;
}
