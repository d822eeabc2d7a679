/**
 * The client's retry policy. A write is retried only if none of its attempts can have taken effect.
 * A read, or a write that the cluster deduplicates, is retried until its deadline.
 */

/** The kind of a call. A `repeatable` call is a write that is safe to send twice. */
export type CallKind = "read" | "write" | "repeatable";

export interface RetryRules {
  readonly kind: CallKind;
  /** The number of endpoints tried in rotation. It is 1 if the caller chose a node. */
  readonly endpointCount: number;
  readonly startedMs: number;
  readonly deadlineMs: number;
  /** The pause in milliseconds after each pass through all endpoints. */
  readonly retryMs: number;
  /**
   * A read moves to the next endpoint after this long without a response. The timeout doubles with
   * each round.
   */
  readonly readAttemptMs: number;
  /** The call fails if no node could be reached within this time. */
  readonly connectMs: number;
  readonly attemptsMax: number;
}

/** An attempt that did not succeed. */
export interface FailedAttempt {
  /** `failed` means that the attempt has not taken effect and never will. */
  readonly outcome: "failed" | "unknown";
  /** True if a connection to the node was established. */
  readonly isConnected: boolean;
  /** True if the node is no longer a member. */
  readonly isRemoved: boolean;
}

export class Retries {
  readonly #rules: RetryRules;
  /** The number of attempts so far, including the current one. */
  attempts = 1;
  /** True if some attempt may have taken effect, regardless of the outcome of later ones. */
  isDoubtful = false;
  #isConnected = false;
  /** The number of consecutive responses from nodes that are no longer members. */
  #removedCount = 0;

  constructor(rules: RetryRules) {
    this.#rules = rules;
  }

  /**
   * The timeout of the current attempt. It is Infinity if the call cannot move to another endpoint.
   */
  get attemptTimeoutMs(): number {
    const { kind, endpointCount, readAttemptMs } = this.#rules;
    if (kind === "write" || endpointCount === 1) return Infinity;
    return readAttemptMs * 2 ** Math.floor((this.attempts - 1) / endpointCount);
  }

  /**
   * Records a failed attempt. Returns the pause before the next attempt in milliseconds, or null to
   * give up.
   */
  next({ outcome, isConnected, isRemoved }: FailedAttempt, nowMs: number): number | null {
    const { kind, endpointCount, startedMs, deadlineMs, connectMs } = this.#rules;
    this.isDoubtful ||= outcome === "unknown";
    this.#isConnected ||= isConnected;
    this.#removedCount = isRemoved ? this.#removedCount + 1 : 0;
    // Pause once every endpoint has been tried.
    const pauseMs = this.attempts % endpointCount === 0 ? this.#rules.retryMs : 0;
    const isExhausted =
      nowMs + pauseMs >= deadlineMs ||
      this.#removedCount >= endpointCount ||
      (!this.#isConnected && nowMs - startedMs >= connectMs) ||
      this.attempts >= this.#rules.attemptsMax;
    if (isExhausted || (this.isDoubtful && kind !== "repeatable")) return null;
    this.attempts += 1;
    return pauseMs;
  }
}
