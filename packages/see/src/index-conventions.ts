/**
 * Detects how a program numbers its log, and converts its indexes to those of Figure 2. The log,
 * the commit index and the messages are detected separately, because programs mix conventions.
 */
import type { LogIndex } from "@raftarium/raft";
import type { ParsedEntry } from "./entries.ts";

export interface PrintedLogChange {
  /** Index of the first entry in the log, or null if unknown. */
  readonly first: LogIndex | null;
  /** Index from which `entries` replaces the log, or null if the log is unchanged. */
  readonly from: LogIndex | null;
  readonly entries: readonly ParsedEntry[];
}

export class IndexConventions {
  /** The offset that converts a printed `first` or `from` to the numbering of Figure 2. */
  #logShift = 0;
  /** True if the printed log begins with a placeholder for index 0 or for the snapshot. */
  #hasPlaceholder = false;
  /** True if index 1 holds a committed entry of term 0, which is treated as a snapshot. */
  #hasInitialEntry = false;
  /** True while the placeholder may be a real entry whose term was not printed. */
  #isPlaceholderDoubted = false;
  /** True if a log was empty before any entry was printed. */
  #wasLogEmpty = false;
  #isLogSettled = false;
  #commitShift = 0;
  #isCommitSettled = false;
  /** The offset that converts an index in a message. Null until the output reveals it. */
  #messageShift: number | null = null;

  get countsFromZero(): boolean {
    return this.#messageShift === 1 || this.#commitShift === 1 || this.#logShift === 1;
  }

  /**
   * True if messages count from 0 but the commit index does not start at -1. The commit index may
   * then be an entry count or a zero-based index. It is read as a count, which may be one too low.
   */
  get mayUnderstateCommit(): boolean {
    return this.#messageShift === 1 && this.#commitShift === 0;
  }

  /**
   * Converts the log fields of a `state` event. `entries` is null if the event has no log.
   * @param isHeadCommitted true if the commit index must include the first of the entries.
   */
  log(
    first: number | null,
    from: number | null,
    entries: readonly ParsedEntry[] | null,
    isHeadCommitted: boolean,
  ): PrintedLogChange {
    if (!this.#isLogSettled)
      this.#detectLog(first, from ?? first ?? 1, entries?.[0], isHeadCommitted);
    if (!this.#isLogSettled && (first ?? entries) !== null) this.#wasLogEmpty = true;
    if (entries?.some(({ term }) => term > 0)) this.#isPlaceholderDoubted = false;
    const begin = first === null ? 0 : first + this.#logShift;
    const realFirst = Math.max(this.#hasInitialEntry ? 2 : 1, begin + Number(this.#hasPlaceholder));
    const change = { first: first === null ? null : realFirst, from: null, entries: [] };
    if (entries === null) return change;
    const at = from === null ? begin : from + this.#logShift;
    const isWhole = from === null && first === null;
    const skipped = isWhole
      ? Number(this.#hasPlaceholder || this.#hasInitialEntry)
      : Math.max(0, realFirst - at);
    return { ...change, from: Math.max(at, realFirst), entries: entries.slice(skipped) };
  }

  /** Records that the next log is one entry without a term, which a leader may have created. */
  doubtPlaceholder(): void {
    this.#isPlaceholderDoubted ||= !this.#isLogSettled;
  }

  /** Returns true if a doubted placeholder was appended or committed, as only a real entry is. */
  isPlaceholderRefuted(printedCommit: number): boolean {
    return this.#isPlaceholderDoubted && (this.#wasLogEmpty || printedCommit > 0);
  }

  #detectLog(
    first: number | null,
    from: number,
    entry: ParsedEntry | undefined,
    isCommitted: boolean,
  ): void {
    if (entry === undefined) {
      if (first === 0) this.#logShift = 1;
      return;
    }
    this.#isLogSettled = true;
    // No leader creates entries in term 0, so such an entry is a placeholder unless it is committed.
    this.#hasInitialEntry = entry.term === 0 && from === 1 && isCommitted;
    this.#hasPlaceholder = entry.term <= 0 && from <= 1 && !this.#hasInitialEntry;
    if (this.#hasPlaceholder) this.#logShift = -from;
    else if (from === 0) this.#logShift = 1;
  }

  /**
   * Converts a commit index.
   * @param lastIndex the end of the node's log, or null if it is unknown.
   */
  commit(printed: number, lastIndex: LogIndex | null): LogIndex {
    if (!this.#isCommitSettled && printed === -1) this.#commitShift = 1;
    else if (!this.#isCommitSettled && this.#commitShift === 1) {
      this.#isCommitSettled = true;
      // Some programs count from 1 and merely initialize commitIndex to -1.
      const isBeyondLog = lastIndex !== null && printed + 1 > lastIndex;
      if (this.#messageShift === 0 || isBeyondLog) this.#commitShift = 0;
    }
    return Math.max(0, printed + this.#commitShift);
  }

  /** Compares the `lastLogIndex` of a RequestVote with the end of the candidate's printed log. */
  calibrate(printed: number, lastIndex: LogIndex): void {
    const shift = lastIndex - printed;
    if (shift === 0 || shift === 1) this.#messageShift ??= shift;
  }

  /** Converts an index in a message. The result is negative for a value such as -404. */
  message(printed: number): number {
    if (printed === -1) this.#messageShift ??= 1;
    return printed + (this.#messageShift ?? this.#commitShift);
  }
}
