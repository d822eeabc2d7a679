/** Detects that writes are pending while none completes, so that observers can show a slow disk. */

/** A disk is slow after this many ticks without a completed write. Shorter waits are normal. */
const SLOW_TICKS = 10;

export class SlowDiskDetector {
  /**
   * The scheduler time at which the node began waiting for the disk, or null if no write is
   * pending.
   */
  #sinceUs: number | null = null;
  #ticks = 0;
  #lastTicket = 0;

  /** The time at which the node began waiting for the disk, or null if the disk is not slow. */
  get waitingSinceUs(): number | null {
    return this.#ticks >= SLOW_TICKS ? this.#sinceUs : null;
  }

  writeStarted(ticket: number, nowUs: () => number): void {
    this.#lastTicket = ticket;
    this.#sinceUs ??= nowUs();
  }

  /** Records a completed write. Returns true if the disk had been reported as slow. */
  writeCompleted(ticket: number, nowUs: () => number): boolean {
    const wasSlow = this.waitingSinceUs !== null;
    this.#sinceUs = ticket >= this.#lastTicket ? null : nowUs();
    this.#ticks = 0;
    return wasSlow;
  }

  /** Advances the clock. Returns true if the disk has just become slow. */
  tick(count = 1): boolean {
    if (this.#sinceUs === null) return false;
    const before = this.#ticks;
    this.#ticks += count;
    return before < SLOW_TICKS && this.#ticks >= SLOW_TICKS;
  }
}
