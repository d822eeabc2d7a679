/** Injects host faults into virtual processes, and samples them for the nemesis. */
import { NO_DISK_FAULT, type DiskFault, type HostFaultAction } from "@raftarium/faults";
import type { Rng } from "./rng.ts";

/** Extends `DiskFault` with faults that only a virtual disk supports. */
export interface VirtualDiskFault extends DiskFault {
  /** If true, the disk accepts operations but completes none. */
  readonly hangs?: boolean;
  /** Free space that remains when a `full` fault begins. */
  readonly roomBytes?: number;
}

export type VirtualHostFaultAction =
  | Exclude<HostFaultAction, { kind: "disk" }>
  | Readonly<{ kind: "disk"; nodeId: number; disk: VirtualDiskFault }>;

interface Host {
  readonly disk: { setFault(fault: VirtualDiskFault): void };
  setClockRate(rate: number): void;
}

export function injectHostFault(host: Host | undefined, action: VirtualHostFaultAction): void {
  switch (action.kind) {
    case "disk":
      return host?.disk.setFault(action.disk);
    case "clock":
      return host?.setClockRate(action.clock.rate);
  }
}

/** Returns the text that follows the fault's name in a report. */
export function describeHostFault(action: VirtualHostFaultAction): string {
  switch (action.kind) {
    case "disk": {
      const { delayMs, full, roomBytes = 0 } = action.disk;
      if (full) return ` of ${action.nodeId}: ${roomBytes} bytes free`;
      return delayMs > 0 ? ` of ${action.nodeId}: ${delayMs} ms extra delay` : `: ${action.nodeId}`;
    }
    case "clock":
      return ` of ${action.nodeId}: ${action.clock.rate}`;
  }
}

export const HOST_FAULT_KINDS = [
  "slow disk",
  "failing disk",
  "full disk",
  "hung disk",
  "clock rate",
] as const;

const disk = (fault: Partial<VirtualDiskFault>) =>
  ({ kind: "disk", disk: { ...NO_DISK_FAULT, ...fault } }) as const;

/** The rows of these kinds in the fuzzer's fault-kinds.ts. */
export const HOST_FAULT_KIND_DESCRIPTORS = {
  "slow disk": {
    sample: (rng: Rng) => disk({ delayMs: rng.integer(1, rng.pick([20, 200, 1000])) }),
  },
  "failing disk": { sample: () => disk({ fail: true }), crashCount: () => 1 },
  "full disk": {
    sample: (rng: Rng) =>
      disk({ full: true, roomBytes: rng.integer(0, rng.pick([0, 0, 100, 10_000])) }),
  },
  "hung disk": { sample: () => disk({ hangs: true }) },
  "clock rate": {
    sample: (rng: Rng) =>
      ({ kind: "clock", clock: { rate: rng.pick([0.5, 0.8, 1.2, 2]) } }) as const,
    breaksLeases: true,
  },
};
