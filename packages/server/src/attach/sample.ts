/**
 * Chooses a sample of numbered things: all while they are few, then only those whose number is a
 * multiple of a power of two. So other nodes that sample the same things choose the same ones, or a
 * superset or subset: a message whose sending is shown is mostly one whose arrival is shown.
 */
export class Sample {
  readonly #perWindow: number;
  #choosing = false;
  #stride = 1;
  #seen = 0;
  #chosen = 0;

  /**
   * @param perWindow about how many of a window are chosen when not all are; never twice as many.
   */
  constructor(perWindow: number) {
    this.#perWindow = perWindow;
  }

  /** How many there were in this window. */
  get seen(): number {
    return this.#seen;
  }

  /** A window begins. How many there were in the last one says how many to choose in this one. */
  begin(choosing: boolean): void {
    const excess = choosing ? this.#seen / this.#perWindow : 1;
    this.#stride = 2 ** Math.max(0, Math.ceil(Math.log2(excess)));
    this.#choosing = choosing;
    this.#seen = 0;
    this.#chosen = 0;
  }

  /** Counts one; true: it belongs to the sample. */
  admits(number: number): boolean {
    this.#seen += 1;
    if (!this.#choosing) return true;
    if (number % this.#stride !== 0 || this.#chosen >= 2 * this.#perWindow) return false;
    this.#chosen += 1;
    return true;
  }
}
