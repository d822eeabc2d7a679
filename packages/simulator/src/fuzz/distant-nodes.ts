/** The settings of runs whose nodes stay far apart while their progress is checked. */
import type { Swarm } from "@raftarium/sim-environment/base/swarm-settings";

const ROUND_TRIPS_MS = [200, 160, 200];

export function overridesForDistantNodes(seed: number): Partial<Swarm> {
  return {
    healedRoundTripMs: ROUND_TRIPS_MS[seed % ROUND_TRIPS_MS.length]!,
    // This distance is promised for the default election timeouts, message sizes and queues.
    tickUs: 50_000,
    heartbeatTicks: 2,
    electionTicksMin: 6,
    electionTicksMax: 12,
    snapshotChunkBytes: 256 * 1024,
    queuedMax: 4096,
    requestTimeoutUs: 5_000_000,
  };
}
