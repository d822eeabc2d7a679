/**
 * Checks the events that one client's watch received, across all nodes that served it, against the
 * writes of each revision. Each method returns a description of the violation, or null.
 */

/** A write to one key in a revision. */
export interface KeyWrite {
  readonly key: string;
  /** The new value, or null if the key was deleted. */
  readonly value: string | null;
}

export interface WatchedEvent extends KeyWrite {
  readonly revision: number;
}

export class WatchChecker {
  readonly #writtenAt: (revision: number) => readonly KeyWrite[];
  readonly #matches: (written: KeyWrite) => boolean;
  /** The first revision that the watch has not yet received. */
  next: number;

  /** @param writtenAt returns a revision's writes in order, or none for a future revision. */
  constructor(
    next: number,
    writtenAt: (revision: number) => readonly KeyWrite[],
    matches: (written: KeyWrite) => boolean,
  ) {
    this.next = next;
    this.#writtenAt = writtenAt;
    this.#matches = matches;
  }

  /** Checks the events of one watch response. */
  checkEvents(events: readonly WatchedEvent[]): string | null {
    const through = events.at(-1)?.revision ?? 0;
    const expected = this.#expected(through);
    const from = this.next;
    this.next = Math.max(from, through + 1);
    const at = events.findIndex((event, position) => !isSame(event, expected[position]));
    if (at === -1 && events.length === expected.length) return null;
    const [found, wanted] =
      at === -1 ? [undefined, expected[events.length]] : [events[at], expected[at]];
    return (
      `a watch that expected revision ${from} received ${textOf(found)}, ` +
      `where ${textOf(wanted)} comes next`
    );
  }

  /** Checks a progress notification: a response without events, after which clients resume. */
  checkProgress(revision: number): string | null {
    const [missing] = this.#expected(revision);
    const from = this.next;
    this.next = Math.max(from, revision + 1);
    if (missing === undefined) return null;
    return (
      `a watch that expected revision ${from} received a progress notification at ${revision}, ` +
      `but ${textOf(missing)} was not delivered`
    );
  }

  /** Checks a compaction error, after which the watch may resume from `revision`. */
  checkCompaction(revision: number): string | null {
    const from = this.next;
    this.next = Math.max(from, revision);
    if (revision > from) return null;
    return `a watch that expected revision ${from} was canceled by a compaction at ${revision}`;
  }

  #expected(through: number): WatchedEvent[] {
    const expected: WatchedEvent[] = [];
    for (let revision = this.next; revision <= through; revision += 1) {
      for (const written of this.#writtenAt(revision)) {
        if (this.#matches(written)) expected.push({ ...written, revision });
      }
    }
    return expected;
  }
}

function isSame(event: WatchedEvent, other: WatchedEvent | undefined): boolean {
  const { key, value, revision } = event;
  return other?.revision === revision && other.key === key && other.value === value;
}

function textOf(event: WatchedEvent | undefined): string {
  if (event === undefined) return "nothing";
  const { key, value, revision } = event;
  return `${value === null ? `the deletion of ${key}` : `${key} = ${value}`} at revision ${revision}`;
}
