/**
 * Records the way by which a transaction has first reached each object. The drafts cannot hold this
 * themselves, because each would keep its former parent alive after that has left the state.
 */
import { formatStep } from "../values/storable.ts";
import { objectKindOf } from "../values/values.ts";

/** The state itself has this place. */
export const ROOT = 0;

export class Places {
  /** Each place takes three items: its object, its parent's place, and the step from that parent. */
  readonly #items: unknown[];

  constructor(state: object) {
    this.#items = [state, ROOT, undefined];
  }

  /**
   * Returns the number of a new place, which is above those of its parent and its step.
   *
   * @param step a key or an index, or the object's position among the keys of a Map or a Set
   */
  add(value: unknown, parent: number, step: unknown, isPosition: boolean): number {
    return this.#items.push(value, isPosition ? ~parent : parent, step) / 3 - 1;
  }

  objectAt(place: number): object {
    return this.#items[3 * place] as object;
  }

  parent(place: number): number {
    const parent = this.#items[3 * place + 1] as number;
    return parent < 0 ? ~parent : parent;
  }

  isPosition(place: number): boolean {
    return (this.#items[3 * place + 1] as number) < 0;
  }

  step(place: number): unknown {
    return this.#items[3 * place + 2];
  }

  /** Returns the last part of the place's path, such as `.get("ann")`. */
  formatStep(place: number): string {
    const step = this.step(place);
    if (this.isPosition(place)) return `.keys()[${step as number}]`;
    return formatStep(step, objectKindOf(this.objectAt(this.parent(place))));
  }
}
