/** `--shard`: one run of the simulator as parts that know nothing of each other. */

/** What all parts of a run are given alike, and which of them this is, from 1. */
export interface Run {
  readonly firstSeed: number;
  readonly seedCount: number;
  /** null: by seed. */
  readonly nodeCount: number | null;
  readonly seconds: number;
  readonly part: number;
  readonly partCount: number;
}

/** The seeds of that part follow one another. The first parts may have one more than the others. */
export function seedsOf({ firstSeed, seedCount, part, partCount }: Run) {
  const size = Math.floor(seedCount / partCount);
  const larger = seedCount % partCount;
  return {
    firstSeed: firstSeed + (part - 1) * size + Math.min(part - 1, larger),
    seedCount: size + (part <= larger ? 1 : 0),
  };
}
