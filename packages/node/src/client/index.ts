/**
 * The decisions of a client, without I/O: when a call may be retried, which outcome it reports, and
 * how a session numbers its writes. The client library, the embedded node and the simulator's
 * clients all run this code.
 */
export { CallState } from "./call-state.ts";
export type { CallKind, FailedAttempt, FailureCause } from "./call-state.ts";
export { Retries } from "./retries.ts";
export type { FailedRemoteAttempt, RetryRules } from "./retries.ts";
export { SequenceWindow, SessionPool } from "./session-pool.ts";
export type { SessionSlot } from "./session-pool.ts";
