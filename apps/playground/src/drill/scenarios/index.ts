/** The drill's scenarios, and the object that runs them. */
import type { Drill, DrillContext, Scenario } from "./scenario.ts";

export type * from "./scenario.ts";

/** All scenarios, in the order of a default run. */
export const SCENARIOS: readonly Scenario[] = [];

export function createDrill(_context: DrillContext): Drill {
  throw new Error("cannot run a drill: no scenario is implemented yet");
}
