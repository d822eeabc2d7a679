/** Tracks and applies the disk and clock faults of each node's host. */
import { NO_CLOCK_FAULT, NO_DISK_FAULT } from "@raftarium/faults";
import type { DiskFault, Fault } from "@raftarium/faults";
import type { ClusterServices } from "./options.ts";

export function createHostFaults({ fleet, emit }: ClusterServices) {
  const disks = new Map<number, DiskFault>();
  const rates = new Map<number, number>();

  function set(fault: Extract<Fault, { readonly kind: "disk" | "clock" }>): void {
    const { nodeId } = fault;
    if (fault.kind === "disk") return setDisk(nodeId, fault.disk);
    const { rate } = fault.clock;
    if (rate === (rates.get(nodeId) ?? NO_CLOCK_FAULT.rate)) return;
    rates.set(nodeId, rate);
    fleet.find(nodeId)?.setClockRate(rate);
    emit(nodeId, { kind: "clock-changed", rate });
  }

  /**
   * Clears a disk failure when the process exits, so that the next incarnation has a working disk.
   */
  function processEnded(nodeId: number): void {
    const disk = disks.get(nodeId);
    if (disk?.fail === true) setDisk(nodeId, { ...disk, fail: false });
  }

  function setDisk(nodeId: number, fault: DiskFault): void {
    const before = disks.get(nodeId) ?? NO_DISK_FAULT;
    disks.set(nodeId, fault);
    fleet.find(nodeId)?.disk.setFault(fault);
    const isSame =
      before.delayMs === fault.delayMs && before.fail === fault.fail && before.full === fault.full;
    if (!isSame) emit(nodeId, { kind: "disk-changed", disk: fault });
  }

  return { set, processEnded };
}
