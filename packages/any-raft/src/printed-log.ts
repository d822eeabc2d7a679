/** A node's Raft log, reconstructed from what the program has printed. */
import type { EntryView } from "@raftarium/observer";
import type { LogIndex, Term } from "@raftarium/raft";

export interface PrintedEntry {
  readonly term: Term;
  readonly description: string;
}

export interface LogChange {
  /** Index of the first entry that was removed, or null if none was. */
  readonly truncatedFrom: LogIndex | null;
  readonly appended: readonly EntryView[];
}

export class PrintedLog {
  /** Index of the first entry. Earlier entries are in a snapshot, or unknown. */
  firstIndex: LogIndex = 1;
  /** The value of `lastIndex` before the most recent `replace`. */
  lastIndexBefore: LogIndex = 0;
  #entries: PrintedEntry[] = [];

  get lastIndex(): LogIndex {
    return this.firstIndex + this.#entries.length - 1;
  }

  /** Returns the term of the entry at an index, or 0 if it is unknown. */
  termAt(index: LogIndex): Term {
    return this.#entries[index - this.firstIndex]?.term ?? 0;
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
    const { lastIndex } = this;
    this.lastIndexBefore = lastIndex;
    let same = 0;
    for (; same < entries.length && from + same <= lastIndex; same += 1) {
      const [ours, theirs] = [this.#entries[from + same - this.firstIndex], entries[same]];
      if (ours?.term !== theirs?.term || ours?.description !== theirs?.description) break;
    }
    const differsFrom = from + same;
    this.#entries.length = differsFrom - this.firstIndex;
    const added = entries.slice(same);
    for (const entry of added) this.#entries.push(entry);
    return {
      truncatedFrom: differsFrom <= lastIndex ? differsFrom : null,
      appended: added.map((entry, at) => viewOf(entry, differsFrom + at)),
    };
  }

  /** Discards the entries before `firstIndex`. */
  beginAt(firstIndex: LogIndex): void {
    this.#entries = this.#entries.slice(Math.max(0, firstIndex - this.firstIndex));
    this.firstIndex = firstIndex;
  }
}

function viewOf({ term, description }: PrintedEntry, index: LogIndex): EntryView {
  return { index, term, kind: "command", description };
}
