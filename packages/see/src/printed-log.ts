/** A node's Raft log, reconstructed from what the program has printed. */
import type { EntryView } from "@raftarium/observer";
import type { LogIndex, Term } from "@raftarium/raft";

export interface PrintedEntry {
  readonly term: Term;
  readonly description: string;
}

/** The last entry of a log, which determines how up to date the log is (section 5.4.1). */
export interface LogEnd {
  readonly index: LogIndex;
  /** The term of that entry, or 0 if it is unknown or the log is empty. */
  readonly term: Term;
}

export interface LogChange {
  /** The entries that were deleted or overwritten. */
  readonly removed: readonly EntryView[];
  readonly appended: readonly EntryView[];
}

export function isSameEntry(one?: PrintedEntry, other?: PrintedEntry): boolean {
  return one?.term === other?.term && one?.description === other?.description;
}

export class PrintedLog {
  /** False until the program prints the log. An unknown log looks empty, but may not be. */
  isKnown = false;
  /** Index of the first entry. Earlier entries are in a snapshot, or unknown. */
  firstIndex: LogIndex = 1;
  /** The value of `lastIndex` before the most recent `replace`. */
  lastIndexBefore: LogIndex = 0;
  /** The term of the entry before `firstIndex`, or 0 if it is unknown. */
  #snapshotTerm: Term = 0;
  #entries: PrintedEntry[] = [];

  get lastIndex(): LogIndex {
    return this.firstIndex + this.#entries.length - 1;
  }

  get end(): LogEnd {
    return { index: this.lastIndex, term: this.termAt(this.lastIndex) };
  }

  entryAt(index: LogIndex): PrintedEntry | undefined {
    return this.#entries[index - this.firstIndex];
  }

  /** Returns the term of the entry at an index, or 0 if it is unknown. */
  termAt(index: LogIndex): Term {
    return index === this.firstIndex - 1 ? this.#snapshotTerm : (this.entryAt(index)?.term ?? 0);
  }

  /** Returns false only if the log provably lacks an entry. A `term` of 0 matches any term. */
  mayContain(index: LogIndex, term: Term): boolean {
    if (!this.isKnown || index < this.firstIndex) return true;
    return index <= this.lastIndex && (term <= 0 || this.termAt(index) === term);
  }

  views(): readonly EntryView[] {
    return this.#entries.map((entry, at) => viewOf(entry, this.firstIndex + at));
  }

  /** Replaces the log from index `from` onwards, and returns the difference. */
  replace(from: LogIndex, entries: readonly PrintedEntry[]): LogChange {
    if (from < this.firstIndex) {
      const known = this.firstIndex - from;
      return this.replace(this.firstIndex, entries.slice(known));
    }
    this.lastIndexBefore = this.lastIndex;
    let same = 0;
    while (same < entries.length && isSameEntry(this.entryAt(from + same), entries[same]))
      same += 1;
    const differsFrom = from + same;
    const removed = this.#entries.splice(differsFrom - this.firstIndex);
    const added = entries.slice(same);
    for (const entry of added) this.#entries.push(entry);
    return {
      removed: removed.map((entry, at) => viewOf(entry, differsFrom + at)),
      appended: added.map((entry, at) => viewOf(entry, differsFrom + at)),
    };
  }

  /** Discards the entries before `firstIndex`. The last of them has `snapshotTerm`, if known. */
  beginAt(firstIndex: LogIndex, snapshotTerm: Term): void {
    this.#entries = this.#entries.slice(Math.max(0, firstIndex - this.firstIndex));
    this.firstIndex = firstIndex;
    this.#snapshotTerm = snapshotTerm;
  }
}

function viewOf({ term, description }: PrintedEntry, index: LogIndex): EntryView {
  return { index, term, kind: "command", description };
}
