/**
 * All mutants: classic Raft bugs, each a small patch that is applied to a copy of the source at
 * test time. The simulator must kill every mutant that has a preset. The shipped code contains none
 * of them.
 */
import type { Mutant } from "./mutant.ts";
import { CORNERS } from "./corners.ts";
import { ELECTIONS_AND_LOGS } from "./elections.ts";
import { LEADERS } from "./leaders.ts";
import { NODE_AND_DISK } from "./node-and-disk.ts";
import { BUGS_OF_OTHERS } from "./others.ts";
import { PROGRAMS } from "./programs.ts";
import { REQUESTS } from "./requests.ts";
import { STRANGERS } from "./strangers.ts";
import { VARIANTS } from "./variants.ts";

export const MUTANTS: readonly Mutant[] = [
  ...ELECTIONS_AND_LOGS,
  ...LEADERS,
  ...NODE_AND_DISK,
  ...VARIANTS,
  ...CORNERS,
  ...BUGS_OF_OTHERS,
  ...STRANGERS,
  ...REQUESTS,
  ...PROGRAMS,
];
