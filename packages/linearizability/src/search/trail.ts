/**
 * Records the order in which operations took effect on the way to each search configuration. The
 * orders are stored as a tree with parent pointers.
 */

export interface AppliedEffect {
  readonly move: number;
  /** Index of the history event at which the operation took effect. */
  readonly event: number;
}

const WORDS = 3;

export class EffectOrderTree {
  static readonly START = -1;
  #nodes = new Int32Array(WORDS * 1024);
  #count = 0;

  /**
   * Adds a tree node recording that operation `move` took effect at `event`, as a child of node
   * `before`. Returns the new node's index.
   */
  add(before: number, move: number, event: number): number {
    const start = this.#count * WORDS;
    if (start === this.#nodes.length) {
      const bigger = new Int32Array(start * 2);
      bigger.set(this.#nodes);
      this.#nodes = bigger;
    }
    this.#nodes[start] = before;
    this.#nodes[start + 1] = move;
    this.#nodes[start + 2] = event;
    this.#count += 1;
    return this.#count - 1;
  }

  /** Returns the applied operations on the tree path from the root to `node`, oldest first. */
  pathTo(node: number): readonly AppliedEffect[] {
    const effects: AppliedEffect[] = [];
    for (let at = node; at !== EffectOrderTree.START; at = this.#nodes[at * WORDS]!) {
      effects.push({ move: this.#nodes[at * WORDS + 1]!, event: this.#nodes[at * WORDS + 2]! });
    }
    return effects.toReversed();
  }
}
