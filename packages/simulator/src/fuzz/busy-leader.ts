/** The settings of runs in which a leader's next batch is usually waiting when a fault occurs. */
import type { FaultKind, Swarm } from "../base/swarm-settings.ts";

const KINDS: FaultKind[] = ["transfer", "add member", "remove member", "full disk", "crash leader"];

export function overridesForBusyLeader(): Partial<Swarm> {
  return {
    knobs: { "process.saturatedUs": 1e6, "linger.delayUs": 200_000, "linger.inFlightMin": 1 },
    // Slow disks keep a batch in flight for most of the time, although the clients are few.
    syncUsMin: 40_000,
    clientCount: 4,
    thinkUs: 100_000,
    restUs: 0,
    faults: KINDS.map((kind) => ({ kind, intervalUs: 5_000_000, durationUs: 500_000 })),
  };
}
