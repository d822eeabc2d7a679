/**
 * The control experiment: the unmodified code must not violate any invariant under the mutants'
 * presets.
 */
import { simulate } from "@raftarium/simulator";
import type { Detection } from "./oracles.ts";
import { SIMULATED_SECONDS } from "./oracles.ts";
import * as presets from "./presets.ts";
import type { Preset } from "./presets.ts";

export const NAMED_PRESETS: readonly (readonly [name: string, preset: Preset])[] = Object.entries(
  presets,
).flatMap(([name, found]) =>
  typeof found === "object" ? [[name.toLowerCase().replaceAll("_", " "), found] as const] : [],
);

/**
 * Runs the unmodified code with seeds 1 to `seeds`. Returns the first violation, or null if there
 * is none.
 */
export function firstViolation(preset: Preset, seeds: number): Detection | null {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const nodeCount = presets.nodeCountOf(seed, preset);
    const run = { seed, nodeCount, seconds: SIMULATED_SECONDS, overrides: preset };
    const { violation } = simulate(run);
    if (violation !== null) return { seed, invariant: violation.invariant };
  }
  return null;
}
