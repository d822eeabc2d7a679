/** Decides whether it is safe to retry a call, and which outcome a call reports if it gives up. */

/**
 * - `read`: a call without side effects
 * - `write`: a write that must not be sent again once an attempt may have taken effect
 * - `repeatable`: a write that is safe to send twice
 * - `session`: a write with a session's sequence number that no earlier call has used
 */
export type CallKind = "read" | "write" | "repeatable" | "session";

/**
 * - `temporary`: another attempt may succeed
 * - `permanent`: the node rejected this attempt, and would reject another
 * - `state-machine`: the command was committed, and the state machine rejected it
 * - `session-lost`: the session was evicted, or has discarded this sequence number, so this attempt
 *   was not applied
 */
export type FailureCause = "temporary" | "permanent" | "state-machine" | "session-lost";

export interface FailedAttempt {
  /** `failed` means that the attempt has not taken effect and never will. */
  readonly outcome: "failed" | "unknown";
  readonly cause: FailureCause;
}

export class CallState {
  /** A caller may move a write into or out of a session while its outcome is `failed`. */
  kind: CallKind;
  /** The outcome to report if the call ends now, with no attempt in flight. */
  outcome: "failed" | "unknown" = "failed";

  constructor(kind: CallKind) {
    this.kind = kind;
  }

  /** True if the call may be sent again although an attempt may have taken effect. */
  get isRepeatable(): boolean {
    return this.kind !== "write";
  }

  /**
   * Records an attempt that failed or was abandoned. `new-session` means that the write has not taken
   * effect, and can succeed only with a new sequence number.
   */
  record({ outcome, cause }: FailedAttempt): "retry" | "new-session" | "give-up" {
    if (cause === "session-lost" && this.kind === "session") {
      // Only the lost session's response cache could tell whether an earlier attempt was applied.
      return this.outcome === "failed" ? "new-session" : "give-up";
    }
    // In a session a duplicate gets the cached result, so a rejection by the state machine proves that
    // no earlier attempt took effect either.
    if (cause === "state-machine" && this.kind === "session") this.outcome = "failed";
    if (outcome === "unknown" && this.kind !== "read") this.outcome = "unknown";
    const isSafe = this.isRepeatable || this.outcome === "failed";
    return cause === "temporary" && isSafe ? "retry" : "give-up";
  }
}
