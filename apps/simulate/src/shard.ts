/** Implements `--shard`, which splits a range of seeds into independent parts. */

/** The settings that all shards have in common, and the 1-based number of this shard. */
export interface ShardSpec {
  readonly firstSeed: number;
  readonly seedCount: number;
  /** Cluster size, or null to derive it from each seed. */
  readonly nodeCount: number | null;
  readonly seconds: number;
  /** The path of the module given with `--state-machine`, if any. */
  readonly stateMachine?: string;
  /** The path of the module given with `--upgrade-from`, if any. */
  readonly upgradeFrom?: string;
  /** The value of `--commands`, if it was given. */
  readonly commands?: number;
  readonly part: number;
  readonly partCount: number;
}

/** Returns the contiguous seed range of a shard. Earlier shards get one extra seed if needed. */
export function seedRangeOfShard({ firstSeed, seedCount, part, partCount }: ShardSpec) {
  const size = Math.floor(seedCount / partCount);
  const larger = seedCount % partCount;
  return {
    firstSeed: firstSeed + (part - 1) * size + Math.min(part - 1, larger),
    seedCount: size + (part <= larger ? 1 : 0),
  };
}
