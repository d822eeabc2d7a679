/** Defaults and validation for the Raft timing settings that users can change. */
import type { RaftTiming } from "@raftarium/observer";
import { throwFaultError } from "./fault-error.ts";
import { validateNumberInRange } from "./link.ts";

export { DEFAULT_TIMING } from "@raftarium/observer";

export const TIMING_MS_MAX = 60_000;

/** Throws FaultError if a timing setting is out of range or inconsistent with another. */
export function validateTiming(timing: RaftTiming): void {
  const operation = "set Raft's times";
  const { heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs } = timing;
  validateNumberInRange(operation, "heartbeat_ms", heartbeatMs, TIMING_MS_MAX);
  validateNumberInRange(operation, "election_timeout_min_ms", electionTimeoutMinMs, TIMING_MS_MAX);
  validateNumberInRange(operation, "election_timeout_max_ms", electionTimeoutMaxMs, TIMING_MS_MAX);
  if (heartbeatMs <= 0) throwFaultError(operation, "heartbeat_ms above 0", heartbeatMs);
  if (electionTimeoutMinMs <= heartbeatMs) {
    throwFaultError(
      operation,
      `election_timeout_min_ms above heartbeat_ms (${heartbeatMs})`,
      electionTimeoutMinMs,
    );
  }
  const { entriesPerAppendMax: entries = 1 } = timing;
  if (!Number.isSafeInteger(entries) || entries < 1) {
    throwFaultError(operation, "entries_per_append_max of 1 or more", entries);
  }
  if (electionTimeoutMaxMs < electionTimeoutMinMs) {
    const expected = `election_timeout_max_ms of election_timeout_min_ms (${electionTimeoutMinMs}) or more`;
    throwFaultError(operation, expected, electionTimeoutMaxMs);
  }
}

/** Explains why nodes that serve lease reads cannot take `timing`. */
export function leaseReadsRefusalOf(timing: RaftTiming | null): string {
  return timing?.checkQuorum === false
    ? "cannot use the paper's elections with --lease-reads: without CheckQuorum, a new leader " +
        "could be elected during the old leader's lease; start the nodes without lease reads"
    : "cannot set Raft's timeouts with --lease-reads: leases require identical timeouts on all " +
        "nodes at all times";
}
