/** Registry of log entries by index and term, used to check Log Matching. */
import { IndexWindow } from "./index-window.ts";

export interface RegisteredEntry {
  readonly term: number;
  readonly previousTerm: number;
  /** Hash of the entry's content, or null if only its index and term were observed. */
  fingerprint: number | null;
  /** See `EntryFact.checksum`. */
  checksum?: number | undefined;
  /** True for a command. Other kinds of entries do not reach the state machine. */
  isCommand: boolean;
}

/**
 * Records every entry that any log has held, by index and term. If each (index, term) has one
 * content and one predecessor term, then by induction two logs that share an entry share all
 * earlier ones (Raft, section 5.3). One lookup per entry therefore checks Log Matching.
 */
export class EntryRegistry {
  readonly #entries = new IndexWindow<RegisteredEntry[]>();

  find(index: number, term: number): RegisteredEntry | undefined {
    return this.#entries.get(index)?.find((entry) => entry.term === term);
  }

  add(index: number, entry: RegisteredEntry): void {
    const others = this.#entries.get(index);
    if (others === undefined) this.#entries.set(index, [entry]);
    else others.push(entry);
  }
}
