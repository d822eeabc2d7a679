/** Proposes the state machine's maintenance command, such as an MVCC compaction, as the log grows. */
import { knob } from "@raftarium/knobs";
import type { LogIndex } from "@raftarium/raft";
import type { NodeApi } from "./api.ts";
import type { StateMachine } from "./ports.ts";

/** The default of `maintenanceEntries`. */
const MAINTENANCE_ENTRIES = 500;
/**
 * Maintenance is also checked after this many bytes of commands, because 500 large commands could
 * exhaust memory.
 */
const MAINTENANCE_BYTES = knob("node.maintenanceBytes", 8 * 1024 * 1024, [200, 5000]);

/**
 * Makes the leader propose its state machine's maintenance command, so that all replicas apply it
 * identically. Returns a callback to invoke with each new applied index and the total bytes applied
 * so far.
 */
export function createMaintenance(
  node: Pick<NodeApi<unknown>, "basicStatus" | "propose">,
  machine: Pick<StateMachine<unknown>, "maintenance">,
  entries = MAINTENANCE_ENTRIES,
): (appliedIndex: LogIndex, appliedBytes: number) => void {
  let checkedIndex = 0;
  let checkedBytes = 0;
  let proposed = false;
  return (appliedIndex, appliedBytes) => {
    if (
      appliedIndex - checkedIndex < entries &&
      appliedBytes - checkedBytes < MAINTENANCE_BYTES.value
    )
      return;
    checkedIndex = appliedIndex;
    checkedBytes = appliedBytes;
    if (proposed || node.basicStatus().role !== "leader") return;
    const command = machine.maintenance?.() ?? null;
    if (command === null) return;
    proposed = true;
    // Ignore the proposal's outcome: if maintenance is still needed, the next check proposes the
    // command again.
    node.propose(command, () => {
      proposed = false;
    });
  };
}
