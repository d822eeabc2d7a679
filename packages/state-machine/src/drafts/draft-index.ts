/** Finds the draft of an object of the state. */
import type { Draft } from "./draft.ts";

export interface DraftIndex {
  get(base: object): Draft | undefined;
  set(base: object, draft: Draft): unknown;
}

/** A constructor that returns its argument lets a subclass add a private field to any object. */
// oxlint-disable-next-line typescript/no-extraneous-class
class Returning {
  constructor(object: object) {
    return object;
  }
}

class DraftLink extends Returning {
  readonly #draft: Draft;

  constructor(base: object, draft: Draft) {
    super(base);
    this.#draft = draft;
  }

  static of(base: object): Draft | undefined {
    return #draft in base ? base.#draft : undefined;
  }
}

/** Keeps each draft for as long as its object lives. A WeakMap would make a scan ten times slower. */
export const LASTING_DRAFTS: DraftIndex = {
  get: (base) => DraftLink.of(base),
  set: (base, draft) => new DraftLink(base, draft),
};
