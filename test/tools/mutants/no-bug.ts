/** The other half of the proof: in the worlds of the bugs nobody is accused where there is no bug. */
import { simulate } from "@raftarium/simulator";
import type { Accusation } from "./oracles.ts";
import { SIMULATED_SECONDS } from "./oracles.ts";
import * as worlds from "./worlds.ts";
import type { World } from "./worlds.ts";

export const NAMED_WORLDS: readonly (readonly [name: string, world: World])[] = Object.entries(
  worlds,
).flatMap(([name, found]) =>
  typeof found === "object" ? [[name.toLowerCase().replaceAll("_", " "), found] as const] : [],
);

/** The first accusation in seeds 1 to `seeds` of the production code; null: none. */
export function firstAccusation(world: World, seeds: number): Accusation | null {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const nodeCount = worlds.nodeCountOf(seed, world);
    const run = { seed, nodeCount, seconds: SIMULATED_SECONDS, overrides: world };
    const { violation } = simulate(run);
    if (violation !== null) return { seed, invariant: violation.invariant };
  }
  return null;
}
