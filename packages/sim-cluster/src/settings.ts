/** Default settings of an interactive cluster, which mirror the defaults of real nodes. */
import type { RaftTiming } from "@raftarium/faults";
import { RETRY_MS, type RaftTimes } from "@raftarium/node";
import type { NetworkRules } from "@raftarium/sim-environment/environment/network";
import type { NodeSettings } from "@raftarium/sim-environment/base/swarm-settings";

const MS = 1000;

/** Returns a fault-free network. Only sites and link faults delay a forwarded request. */
export const networkRulesOf = (extraDelayMs = 0): NetworkRules => ({
  // Random latency makes it unlikely that two messages arrive at the same time.
  latencyUs: (rng) => rng.integer(12 * MS, 16 * MS) + extraDelayMs * MS,
  requestUs: () => 0,
  dropRate: 0,
  duplicateRate: 0,
  reorder: false,
  cutsStopFlying: true,
  queues: { messagesMax: 4096, bytesMax: 32 << 20 },
  unreadMax: 10_000,
});

/** The defaults from `docs/reference/configuration.md`, but with snapshots frequent enough to observe. */
export const DEFAULT_NODE_SETTINGS: NodeSettings = {
  tickUs: 10 * MS,
  heartbeatTicks: 5,
  electionTicksMin: 30,
  electionTicksMax: 60,
  preVote: true,
  leaseReads: false,
  priorities: false,
  entriesPerAppendMax: 4096,
  bytesPerAppendMax: 1 << 20,
  inflightAppendsMax: 256,
  uncommittedBytesMax: 64 << 20,
  snapshotChunkBytes: 256 * 1024,
  snapshotPieceBytes: 256 * 1024,
  snapshotEntries: 2000,
  trailingEntries: 200,
  historyRevisionsMax: 10_000,
  maintenanceEntries: 500,
  sessionsMax: 1024,
  answersPerSessionMax: 256,
  answerBytesMax: 1 << 20,
  syncUsMin: 150,
  syncJitterUs: 50,
  snapshotReadUsMax: 0,
  snapshotWriteUs: 0,
  segmentBytes: 256 * 1024,
  retryUs: RETRY_MS * MS,
  wideSteps: 0,
};

export function raftTimesOf(timing: RaftTiming, defaults = DEFAULT_NODE_SETTINGS): RaftTimes {
  const heartbeatTicks = ticksOf(timing.heartbeatMs);
  const electionTicksMin = Math.max(2 * heartbeatTicks, ticksOf(timing.electionTimeoutMinMs));
  const electionTicksMax = Math.max(electionTicksMin, ticksOf(timing.electionTimeoutMaxMs));
  const { preVote = defaults.preVote, checkQuorum = defaults.checkQuorum ?? true } = timing;
  const { entriesPerAppendMax = defaults.entriesPerAppendMax } = timing;
  return {
    heartbeatTicks,
    electionTicksMin,
    electionTicksMax,
    preVote,
    checkQuorum,
    entriesPerAppendMax,
  };
}

function ticksOf(ms: number): number {
  return Math.max(1, Math.round((ms * MS) / DEFAULT_NODE_SETTINGS.tickUs));
}
