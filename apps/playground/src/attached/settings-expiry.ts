/**
 * Detects that the nodes have dropped their faults, because `attach` was suspended or disconnected.
 * Sending the settings again would then inject faults without a request.
 */

/**
 * A node drops its settings after 10 s (`SETTINGS_TTL_MS`). This limit is lower, because the nodes
 * are renewed at different moments.
 */
const CONTACT_GAP_MS_MAX = 8_000;

export class SettingsExpiry {
  readonly #onExpired: () => void;
  #monotonicMs = performance.now();
  #wallMs = Date.now();

  constructor(onExpired: () => void) {
    this.#onExpired = onExpired;
  }

  /** Calls `onExpired` if the last contact was too long ago. */
  check(): void {
    // The monotonic clock stops while a laptop sleeps, and the wall clock can be set back.
    const gapMs = Math.max(performance.now() - this.#monotonicMs, Date.now() - this.#wallMs);
    if (gapMs < CONTACT_GAP_MS_MAX) return;
    this.#restart();
    this.#onExpired();
  }

  /** Records that a node or its host has responded. */
  recordContact(): void {
    this.check();
    this.#restart();
  }

  #restart(): void {
    this.#monotonicMs = performance.now();
    this.#wallMs = Date.now();
  }
}
