/** Rate-based sampling of the messages and requests that a busy node reports to observers. */

/**
 * Samples numbered items: all of them at a low rate, and otherwise those whose number is a multiple
 * of a power of two. The samples of different nodes are therefore subsets of one another, so a
 * message that is shown as sent is usually also shown as received.
 */
export class Sampler {
  readonly #perWindow: number;
  #isSampling = false;
  #stride = 1;
  #seen = 0;
  #selected = 0;

  /**
   * @param perWindow the target sample size per window; at most twice as many items are selected
   */
  constructor(perWindow: number) {
    this.#perWindow = perWindow;
  }

  /** The number of items seen in the current window. */
  get seen(): number {
    return this.#seen;
  }

  /**
   * Starts a new sampling window. The sampling stride is derived from the number of items in the
   * previous window.
   */
  begin(isSampling: boolean): void {
    const excess = isSampling ? this.#seen / this.#perWindow : 1;
    this.#stride = 2 ** Math.max(0, Math.ceil(Math.log2(excess)));
    this.#isSampling = isSampling;
    this.#seen = 0;
    this.#selected = 0;
  }

  /** Counts an item, and returns true if it belongs to the sample. */
  admits(number: number): boolean {
    this.#seen += 1;
    if (!this.#isSampling) return true;
    if (number % this.#stride !== 0 || this.#selected >= 2 * this.#perWindow) return false;
    this.#selected += 1;
    return true;
  }
}
