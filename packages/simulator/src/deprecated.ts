/** Aliases that keep the names of earlier releases working. */
import type { FaultAction } from "./base/faults.ts";
import { createRng } from "./base/rng.ts";
import type { Rng } from "./base/rng.ts";
import { sampleSwarm } from "./fuzz/swarm.ts";
import { observeRun } from "./report/observed-run.ts";
import type { ShrinkResult } from "./report/shrinking.ts";

/** @deprecated Use `createRng`. */
export const createChance = createRng;
/** @deprecated Use `Rng`. */
export type Chance = Rng;
/** @deprecated Use `ShrinkResult`. */
export type Shrunk = ShrinkResult;
/** @deprecated Use `observeRun`. */
export const watchLife = observeRun;
/** @deprecated Use `sampleSwarm`. */
export const drawSwarm = sampleSwarm;
/** @deprecated Use `FaultAction`. */
export type Deed = FaultAction;
