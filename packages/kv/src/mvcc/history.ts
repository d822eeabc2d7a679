/**
 * The versions that are to be looked at when their revision is compacted: one place for each revision,
 * so that they are in order however they come. Those of one revision come in any order.
 */
import type { Version } from "./version.ts";

type Slot = Version | Version[] | undefined;

export class RevisionHistory {
  /** Of the revisions from `#firstRevision` on. */
  #slots: Slot[] = [];
  #firstRevision = 0;
  /** Slots that were taken. */
  #start = 0;
  /** Of revisions that came before the first one. */
  readonly #early: Version[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Before anything is added: versions from this revision on will come, in any order. */
  beginAt(firstRevision: number): void {
    this.#firstRevision = firstRevision;
  }

  add(version: Version): void {
    this.#length += 1;
    const at = version.modRevision - this.#firstRevision;
    if (at < this.#start) {
      this.#early.push(version);
      return;
    }
    // Each revision wrote something, but for the first ones.
    while (this.#slots.length < at) this.#slots.push(undefined);
    const slot = this.#slots[at];
    if (slot === undefined) this.#slots[at] = version;
    else if (Array.isArray(slot)) slot.push(version);
    else this.#slots[at] = [slot, version];
  }

  /** The next one up to this revision, never to be seen again; undefined: there is none. */
  take(throughRevision: number): Version | undefined {
    const version = this.#early.pop() ?? this.#next(throughRevision);
    if (version !== undefined) this.#length -= 1;
    return version;
  }

  #next(throughRevision: number): Version | undefined {
    // Both change on the way: what is left behind goes.
    while (
      this.#start < this.#slots.length &&
      this.#firstRevision + this.#start <= throughRevision
    ) {
      const slot = this.#slots[this.#start];
      const version = Array.isArray(slot) ? slot.pop() : slot;
      if (!Array.isArray(slot) || slot.length === 0) this.#leave();
      if (version !== undefined) return version;
    }
    return undefined;
  }

  #leave(): void {
    this.#slots[this.#start] = undefined;
    this.#start += 1;
    if (this.#start <= 1024 || this.#start * 2 <= this.#slots.length) return;
    this.#slots = this.#slots.slice(this.#start);
    this.#firstRevision += this.#start;
    this.#start = 0;
  }
}
