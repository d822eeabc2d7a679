/** Records the effects that led to each configuration, as a tree of nodes with parent pointers. */

export interface AppliedEffect {
  readonly move: number;
  /** Index of the event at which the move took effect. */
  readonly event: number;
}

const WORDS = 3;

export class Trail {
  static readonly START = -1;
  #nodes = new Int32Array(WORDS * 1024);
  #count = 0;

  /** Adds an effect after the node `before`, and returns the index of the new node. */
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

  /** Returns the effects on the path from the root to a node, oldest first. */
  pathTo(node: number): readonly AppliedEffect[] {
    const effects: AppliedEffect[] = [];
    for (let at = node; at !== Trail.START; at = this.#nodes[at * WORDS]!) {
      effects.push({ move: this.#nodes[at * WORDS + 1]!, event: this.#nodes[at * WORDS + 2]! });
    }
    return effects.toReversed();
  }
}
