import type { LogIndex } from "@raftarium/raft";
import type { NodeApi } from "./api.ts";
import type { StateMachine } from "./ports.ts";

/** The default of `maintenanceEntries`. */
const MAINTENANCE_ENTRIES = 500;
/** Or after so many bytes of commands: so many large ones would fill the memory. */
const MAINTENANCE_BYTES = 8 * 1024 * 1024;

/**
 * The leader proposes its machine's maintenance command, so that all machines carry it out alike.
 * Returns what is to be called with each index at which the machine stands, and the bytes of all
 * entries that were applied so far.
 */
export function createMaintenance(
  node: Pick<NodeApi<unknown>, "basicStatus" | "propose">,
  machine: Pick<StateMachine<unknown>, "maintenance">,
  entries = MAINTENANCE_ENTRIES,
): (appliedIndex: LogIndex, appliedBytes: number) => void {
  let askedIndex = 0;
  let askedBytes = 0;
  let proposed = false;
  return (appliedIndex, appliedBytes) => {
    if (appliedIndex - askedIndex < entries && appliedBytes - askedBytes < MAINTENANCE_BYTES)
      return;
    askedIndex = appliedIndex;
    askedBytes = appliedBytes;
    if (proposed || node.basicStatus().role !== "leader") return;
    const command = machine.maintenance?.() ?? null;
    if (command === null) return;
    proposed = true;
    // The outcome doesn't matter: if maintenance is still wanted, it will be asked for again.
    node.propose(command, () => {
      proposed = false;
    });
  };
}
