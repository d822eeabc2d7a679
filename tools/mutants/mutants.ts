/**
 * All mutants: classic Raft bugs, each a small patch that is applied to a copy of the source at
 * test time. The simulator must kill every mutant that is not unreachable. The shipped code contains none
 * of them.
 */
import type { Mutant } from "./mutant.ts";
import { BLIND_CORE_MUTANTS } from "./blind-core.ts";
import { CONFLICTING_LOG_MUTANTS } from "./conflicting-logs.ts";
import { CORNER_CASE_MUTANTS } from "./corner-cases.ts";
import { EFFECTS_MUTANTS } from "./effects.ts";
import { ELECTION_AND_REPLICATION_MUTANTS } from "./election-and-replication.ts";
import { LEADER_MUTANTS } from "./leaders.ts";
import { NODE_AND_STORAGE_MUTANTS } from "./node-and-storage.ts";
import { KNOWN_BUG_MUTANTS } from "./other-implementations.ts";
import { WATCH_LEASE_LOCK_MUTANTS } from "./watches-leases-locks.ts";
import { REQUEST_MUTANTS } from "./requests.ts";
import { REGRESSION_MUTANTS } from "./regressions.ts";
import { IDENTITY_MUTANTS } from "./identity.ts";
import { VARIANT_MUTANTS } from "./variants.ts";
import { LATE_VOTE_MUTANTS } from "./late-votes.ts";
import { SLOW_LINK_MUTANTS } from "./slow-links.ts";

export const MUTANTS: readonly Mutant[] = [
  ...ELECTION_AND_REPLICATION_MUTANTS,
  ...LEADER_MUTANTS,
  ...NODE_AND_STORAGE_MUTANTS,
  ...VARIANT_MUTANTS,
  ...CORNER_CASE_MUTANTS,
  ...KNOWN_BUG_MUTANTS,
  ...IDENTITY_MUTANTS,
  ...LATE_VOTE_MUTANTS,
  ...REQUEST_MUTANTS,
  ...WATCH_LEASE_LOCK_MUTANTS,
  ...BLIND_CORE_MUTANTS,
  ...REGRESSION_MUTANTS,
  ...SLOW_LINK_MUTANTS,
  ...CONFLICTING_LOG_MUTANTS,
  ...EFFECTS_MUTANTS,
];
