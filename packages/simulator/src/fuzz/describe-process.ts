/** Describes a process's state for comparisons and violation reports. */
import { concatenateBytes } from "@raftarium/bytes";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunningNode } from "@raftarium/sim-environment/environment/process-ports";

/** Returns the size and hash of the state machine's snapshot, which must be equal on every node. */
export function snapshotFingerprintOf(running: RunningNode | null | undefined): string {
  // The chunk boundaries may differ between nodes, so only the concatenation is compared.
  const bytes = concatenateBytes([...(running?.machine.snapshot() ?? [])]);
  return `${bytes.length} bytes, ${fingerprintOf(bytes).toString(16)}`;
}

/** Summarizes a node's status for a violation report. */
export function describeProcess({ nodeId, health, running, address }: VirtualProcess): string {
  if (running === null) return `node ${nodeId} ${health}`;
  const status = running.node.status();
  return (
    `node ${nodeId} ${health} at ${address}, ${status.role} of term ${status.term}, leader ` +
    `${status.leaderId}, last ${status.lastIndex}, commit ${status.commitIndex}, ` +
    `applied ${status.appliedIndex}, durable ${status.durableIndex}`
  );
}
