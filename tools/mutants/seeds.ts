/** The regression seeds, each paired with the mutant that it must detect, and `pnpm mutants --refresh`. */
import { readFileSync, writeFileSync } from "node:fs";
import * as correctSimulator from "@raftarium/simulator";
import { print } from "../../test/support/command.ts";
import { loadMutant, type Simulator } from "./load.ts";
import type { Mutant } from "./mutant.ts";
import { MUTANTS } from "./mutants.ts";
import { EVENTS_MAX, rejectBrokenPatch, SIMULATED_SECONDS, type Detection } from "./oracles.ts";

const SEEDS_FILE = new URL("../../test/deterministic/simulation/seeds.txt", import.meta.url);

const HEADER = `# Each line has a seed, an invariant and a mutant of tools/mutants. The seed must violate that invariant with
# the mutant, and pass without it. \`pnpm mutants --refresh\` adds new mutants, and updates the stale lines.
`;

/** The mutants that need a seed. */
export const REACHABLE_MUTANTS = MUTANTS.filter(({ unreachable }) => unreachable === undefined);

/** Returns the seed and the invariant of each mutant, by the mutant's description. */
export function readSeeds(file: URL | string = SEEDS_FILE): Map<string, Detection> {
  const seeds = new Map<string, Detection>();
  for (const line of readFileSync(file, "utf8").split(/\r?\n/)) {
    if (line === "" || line.startsWith("#")) continue;
    const [, seed, invariant = "", bug] = /^(\d+) \[(.+?)\] (.+)$/.exec(line) ?? [];
    if (bug === undefined) {
      throw new Error(`cannot read seeds.txt: expected "SEED [INVARIANT] MUTANT", found "${line}"`);
    }
    seeds.set(bug, { seed: Number(seed), invariant });
  }
  return seeds;
}

/** Returns the invariant that a seed violates with the mutant's settings, or null if it passes. */
export function violationOf(
  seed: number,
  { overrides, runsLedger }: Mutant,
  { nodeCountOf, simulate }: Simulator = correctSimulator,
): string | null {
  const options = {
    seed,
    nodeCount: overrides?.nodeCount ?? nodeCountOf(seed),
    seconds: SIMULATED_SECONDS,
  };
  const { violation } = simulate({
    ...options,
    eventsMax: EVENTS_MAX,
    ...(overrides && { overrides }),
    ...(runsLedger && { runsLedger }),
  });
  if (violation === null) return null;
  rejectBrokenPatch(violation);
  return violation.invariant;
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
    const simulator = await loadMutant(mutant);
    const detect = (seed: number): Detection | null => {
      const invariant = violationOf(seed, mutant, simulator);
      return invariant === null ? null : { seed, invariant };
    };
    const listed = seeds.get(bug);
    let found = listed === undefined ? null : detect(listed.seed);
    if (found !== null && found.invariant === listed?.invariant) continue;
    for (let seed = firstSeed; found === null && seed <= lastSeed; seed += 1) found = detect(seed);
    if (found === null) {
      print(`none of the seeds ${firstSeed} to ${lastSeed} detects "${bug}"; raise --seeds`);
      exitCode = 1;
    } else if (violationOf(found.seed, mutant) === null) {
      print(`${listed === undefined ? "new" : format(listed)} -> ${format(found)} ${bug}`);
      // A search may take minutes, so an interrupted command keeps what it has found.
      writeSeeds(seeds.set(bug, found), file);
    } else {
      print(`seed ${found.seed} also fails without "${bug}"; fix that failure first`);
      exitCode = 1;
    }
  }
  writeSeeds(seeds, file);
  return exitCode;
}

function format({ seed, invariant }: Detection): string {
  return `${seed} [${invariant}]`;
}

function writeSeeds(seeds: ReadonlyMap<string, Detection>, file: URL | string): void {
  const listed = REACHABLE_MUTANTS.filter(({ bug }) => seeds.has(bug));
  writeFileSync(
    file,
    HEADER + listed.map(({ bug }) => `${format(seeds.get(bug)!)} ${bug}\n`).join(""),
  );
}
