/** Decides when to retry a snapshot that did not fit, because each attempt fills the disk again. */

/** The delay starts at one election timeout, and doubles at most this many times. */
export const DOUBLINGS_MAX = 6;

export class SnapshotBackoff {
  readonly #timeoutTicks: number;
  #failureCount = 0;
  #mayFit = true;
  /** The state machine's latest estimate of its snapshot's size. */
  #stateBytes = Number.MAX_SAFE_INTEGER;
  /** The estimate when the last snapshot was started. */
  #triedBytes = 0;

  constructor(timeoutTicks: number) {
    this.#timeoutTicks = timeoutTicks;
  }

  /** Records the estimates of storage and of the state machine. */
  update(mayFit: boolean, stateBytes = Number.MAX_SAFE_INTEGER): void {
    if (mayFit && !this.#mayFit) this.#failureCount = 0;
    this.#mayFit = mayFit;
    this.#stateBytes = stateBytes;
  }

  onStarted(): void {
    this.#triedBytes = this.#stateBytes;
  }

  onFinished(hasFit: boolean): void {
    this.#failureCount = hasFit ? 0 : this.#failureCount + 1;
  }

  /**
   * Returns true if space has returned or the state may have shrunk, and the delay has passed. The
   * delay is needed because both can mislead: free space, for example, does not reflect a quota.
   */
  shouldRetry(ticksSinceTried: number, hasAppliedEntries: boolean): boolean {
    const hasEstimate = this.#stateBytes < Number.MAX_SAFE_INTEGER;
    const mayHaveShrunk = hasAppliedEntries && this.#stateBytes <= this.#triedBytes;
    // Deletes do not lower every estimate. The size of a database's file, for example, stays the same.
    const isUnchanged = hasEstimate && !this.#mayFit && this.#stateBytes === this.#triedBytes;
    const doublings = isUnchanged
      ? DOUBLINGS_MAX
      : Math.min(Math.max(0, this.#failureCount - 1), DOUBLINGS_MAX);
    return (
      (this.#mayFit || mayHaveShrunk) && ticksSinceTried >= this.#timeoutTicks * 2 ** doublings
    );
  }
}
