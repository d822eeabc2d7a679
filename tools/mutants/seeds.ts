/** The regression seeds, each paired with the mutant that it must detect, and `pnpm mutants --refresh`. */
import { readFileSync, writeFileSync } from "node:fs";
import { nodeCountOf, simulate } from "@raftarium/simulator";
import type { Sabotage } from "@raftarium/simulator";
import { print } from "../../test/support/command.ts";
import { loadMutant } from "./load.ts";
import type { Mutant } from "./mutant.ts";
import { MUTANTS } from "./mutants.ts";
import { EVENTS_MAX, SIMULATED_SECONDS } from "./oracles.ts";

const SEEDS_FILE = new URL("../../test/deterministic/simulation/seeds.txt", import.meta.url);

const HEADER = `# Each line has a seed and a mutant of tools/mutants. The seed must fail with that mutant and pass
# without it. \`pnpm mutants --refresh\` adds new mutants, and replaces the seeds that a change has made stale.
`;

/** The mutants that need a seed. */
export const REACHABLE_MUTANTS = MUTANTS.filter(({ unreachable }) => unreachable === undefined);

/** Returns the seed of each mutant, by the mutant's description. */
export function readSeeds(file: URL | string = SEEDS_FILE): Map<string, number> {
  const seeds = new Map<string, number>();
  for (const line of readFileSync(file, "utf8").split(/\r?\n/)) {
    if (line === "" || line.startsWith("#")) continue;
    const [, seed, bug] = /^(\d+) (.+)$/.exec(line) ?? [];
    if (bug === undefined) {
      throw new Error(`cannot read seeds.txt: expected a seed and a mutant, found "${line}"`);
    }
    seeds.set(bug, Number(seed));
  }
  return seeds;
}

/** Returns the invariant that a seed violates with the mutant's settings, or null if it passes. */
export function violationOf(
  seed: number,
  { overrides = {} }: Mutant,
  sabotage: Sabotage = {},
): string | null {
  const options = {
    seed,
    nodeCount: overrides.nodeCount ?? nodeCountOf(seed),
    seconds: SIMULATED_SECONDS,
  };
  return (
    simulate({ ...options, eventsMax: EVENTS_MAX, overrides, sabotage }).violation?.invariant ??
    null
  );
}

interface Search {
  readonly chosen: readonly Mutant[];
  readonly firstSeed: number;
  readonly seedsMax: number;
}

/** Searches a seed for each chosen mutant whose seed is stale or missing. Returns the exit code. */
export async function refreshSeeds(
  { chosen, firstSeed, seedsMax }: Search,
  file: URL | string = SEEDS_FILE,
): Promise<number> {
  const seeds = readSeeds(file);
  const lastSeed = firstSeed + seedsMax - 1;
  let exitCode = 0;
  for (const mutant of chosen) {
    const { bug, unreachable } = mutant;
    if (unreachable !== undefined) continue;
    using loaded = await loadMutant(mutant);
    const listed = seeds.get(bug);
    if (listed !== undefined && violationOf(listed, mutant, loaded.sabotage) !== null) continue;
    let seed = firstSeed;
    while (seed <= lastSeed && violationOf(seed, mutant, loaded.sabotage) === null) seed += 1;
    if (seed > lastSeed) {
      print(`none of the seeds ${firstSeed} to ${lastSeed} detects "${bug}"; raise --seeds`);
      exitCode = 1;
    } else if (violationOf(seed, mutant) === null) {
      print(`${listed ?? "new"} -> ${seed} ${bug}`);
      // A search may take minutes, so an interrupted command keeps what it has found.
      writeSeeds(seeds.set(bug, seed), file);
    } else {
      print(`seed ${seed} also fails without "${bug}"; fix that failure first`);
      exitCode = 1;
    }
  }
  writeSeeds(seeds, file);
  return exitCode;
}

function writeSeeds(seeds: ReadonlyMap<string, number>, file: URL | string): void {
  const listed = REACHABLE_MUTANTS.filter(({ bug }) => seeds.has(bug));
  writeFileSync(file, HEADER + listed.map(({ bug }) => `${seeds.get(bug)} ${bug}\n`).join(""));
}
