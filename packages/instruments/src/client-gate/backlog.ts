/** Recognizes the calls that waited in the kernel's buffers while the node's process was paused. */

const CHECK_INTERVAL_MS = 1000;
const PAUSE_MS_MIN = 5000;
/** The backlog has been read after this many turns of the event loop without a new connection. */
const DRAIN_TURNS = 10;

export class Backlog {
  #checkedMs = performance.now();
  #turnsLeft = 0;

  constructor() {
    // A listener for SIGCONT would run only after the first calls have been read.
    setInterval(() => this.isDraining(), CHECK_INTERVAL_MS).unref();
  }

  /** Returns true from the end of a pause until the node has read what arrived during it. */
  isDraining(): boolean {
    const nowMs = performance.now();
    if (nowMs - this.#checkedMs >= PAUSE_MS_MIN) void this.#drain();
    this.#checkedMs = nowMs;
    return this.#turnsLeft > 0;
  }

  /** Records a new connection. Node.js may accept only one in each turn. */
  accepted(): void {
    if (this.isDraining()) this.#turnsLeft = DRAIN_TURNS;
  }

  async #drain(): Promise<void> {
    for (this.#turnsLeft = DRAIN_TURNS; this.#turnsLeft > 0; this.#turnsLeft -= 1)
      await new Promise((resolve) => setImmediate(resolve));
  }
}
