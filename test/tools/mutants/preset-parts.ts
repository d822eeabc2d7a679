/** Building blocks for presets: faults, client load, clocks and networks. */
import type { FaultKind, FaultPlan, Swarm } from "@raftarium/simulator";

export type Preset = Partial<Swarm>;

export const MS = 1000;

export function faults(
  intervalMs: number,
  durationMs: number,
  ...kinds: readonly FaultKind[]
): readonly FaultPlan[] {
  const [intervalUs, durationUs] = [intervalMs * MS, durationMs * MS];
  return kinds.map((kind) => ({ kind, intervalUs, durationUs }));
}

/** A preset that overrides nothing, so every setting is sampled from the seed. */
export const DEFAULTS: Preset = {};

export const BUSY: Preset = {
  tickUs: 50 * MS,
  electionTicksMin: 6,
  electionTicksMax: 12,
  heartbeatTicks: 1,
  clientCount: 6,
  keyCount: 2,
  thinkUs: 5 * MS,
  restUs: 0,
  retryRate: 0,
  priorities: false,
  valueBytesMax: 8,
  wideSteps: 0,
  watcherCount: 0,
  lockUserCount: 0,
  retryUs: 20 * MS,
};

/**
 * Shortens elections and the delays that they depend on to a fifth of the usual time, so that a bug
 * that needs four consecutive leaders appears within seconds.
 */
export const QUICK_ELECTIONS: Preset = {
  tickUs: 5 * MS,
  electionTicksMin: 12,
  electionTicksMax: 24,
  heartbeatTicks: 2,
  syncUsMin: 20,
  syncJitterUs: 0,
};

/**
 * A preset with so little client load that the logs grow by little more than each leader's no-op
 * entry.
 */
export const QUIET: Preset = {
  ...QUICK_ELECTIONS,
  clientCount: 1,
  keyCount: 1,
  thinkUs: 30 * MS,
  burstOperations: 1,
  restUs: 200 * MS,
  retryRate: 0,
  priorities: false,
  valueBytesMax: 8,
  trailingEntries: 100,
  snapshotEntries: 100_000,
  wideSteps: 0,
  watcherCount: 0,
  lockUserCount: 0,
  retryUs: 20 * MS,
};

/**
 * A network that delays, duplicates and reorders messages. Messages in flight survive a link cut.
 */
export const LATE_NETWORK: Swarm["network"] = {
  delayUsMin: 500,
  jitterUs: 40 * MS,
  dropRate: 0,
  duplicateRate: 0.2,
  reorder: true,
  cutsStopFlying: false,
};

/** A network so slow that delivering a message takes a significant fraction of a Raft term. */
export const SLOW_NETWORK: Swarm["network"] = {
  delayUsMin: 2 * MS,
  jitterUs: 12 * MS,
  dropRate: 0,
  duplicateRate: 0,
  reorder: true,
  cutsStopFlying: true,
};

export const FAST_NETWORK: Swarm["network"] = {
  delayUsMin: 500,
  jitterUs: MS,
  dropRate: 0,
  duplicateRate: 0,
  reorder: true,
  cutsStopFlying: false,
};
