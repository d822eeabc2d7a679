/** Chooses the cluster size of a seed. It has no imports, so that option parsing can load it quickly. */

/** Small clusters are cheaper and lose their quorum more easily, so most seeds use them. */
const NODE_COUNTS = [3, 5, 3, 3, 4, 3, 5, 3, 7, 3, 5, 3, 2, 3, 5, 3, 4, 3, 5, 1];

/** Returns the cluster size that a campaign uses for a seed, unless it is given one. */
export function nodeCountOf(seed: number): number {
  return NODE_COUNTS[Math.abs(seed) % NODE_COUNTS.length]!;
}
