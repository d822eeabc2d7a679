/** Schedules the attempts of a call over several endpoints, as far as `CallState` allows them. */
import { CallState, type CallKind, type FailedAttempt } from "./call-state.ts";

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

export interface FailedRemoteAttempt extends FailedAttempt {
  /** True if a connection to the node was established. */
  readonly isConnected: boolean;
  /** True if the node is no longer a member. */
  readonly isRemoved: boolean;
}

export class Retries {
  readonly #rules: RetryRules;
  readonly #state: CallState;
  /** The number of attempts so far, including the current one. */
  attempts = 1;
  #isConnected = false;
  /** The number of consecutive responses from nodes that are no longer members. */
  #removedCount = 0;

  constructor(rules: RetryRules) {
    this.#rules = rules;
    this.#state = new CallState(rules.kind);
  }

  /** The outcome to report if the call gives up now. */
  get outcome(): "failed" | "unknown" {
    return this.#state.outcome;
  }

  /**
   * The timeout of the current attempt. It is Infinity if the call cannot move to another endpoint.
   */
  get attemptTimeoutMs(): number {
    const { endpointCount, readAttemptMs } = this.#rules;
    if (!this.#state.isRepeatable || endpointCount === 1) return Infinity;
    return readAttemptMs * 2 ** Math.floor((this.attempts - 1) / endpointCount);
  }

  /**
   * Records a failed attempt. Returns the pause before the next attempt in milliseconds, or null to
   * give up.
   *
   * @param isNextReady true if the next endpoint is known to have a leader, so that no pause is needed
   */
  next(attempt: FailedRemoteAttempt, nowMs: number, isNextReady = false): number | null {
    if (this.#state.record(attempt) !== "retry") return null;
    const { endpointCount, startedMs, deadlineMs, connectMs } = this.#rules;
    this.#isConnected ||= attempt.isConnected;
    this.#removedCount = attempt.isRemoved ? this.#removedCount + 1 : 0;
    // Pause once every endpoint has been tried.
    const pauseMs = this.attempts % endpointCount === 0 && !isNextReady ? this.#rules.retryMs : 0;
    const isExhausted =
      nowMs + pauseMs >= deadlineMs ||
      this.#removedCount >= endpointCount ||
      (!this.#isConnected && nowMs - startedMs >= connectMs) ||
      this.attempts >= this.#rules.attemptsMax;
    if (isExhausted) return null;
    this.attempts += 1;
    return pauseMs;
  }

  /**
   * Returns true if so little time is left after a pause that another attempt would only time out
   * with an unknown outcome.
   */
  isTooLate(pauseMs: number, nowMs: number): boolean {
    return pauseMs > 0 && this.#rules.deadlineMs - nowMs < pauseMs;
  }
}
