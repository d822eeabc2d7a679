/** Coalesces core observations in which a later one supersedes an earlier one of the same kind. */
import type { CoreObservation, Entry, LogIndex, NodeId } from "@raftarium/raft";
import {
  ENTRIES_IN_VIEW_MAX,
  type BodyOf,
  type EntryRun,
  type ProgressView,
} from "@raftarium/observer";

/**
 * Once more entries than this are buffered, those too old to appear in a view are summarized as one
 * index range per term.
 */
const COMPACT_AT_ENTRIES = 4 * ENTRIES_IN_VIEW_MAX;

export class ObservationBatch {
  /** The number of observations in the batch, plus the number of appended entries. */
  count = 0;
  timerReset = false;
  durableIndex: LogIndex | null = null;
  commit: BodyOf<"commit-advanced"> | null = null;
  appliedIndex: LogIndex | null = null;
  readonly progress = new Map<NodeId, ProgressView>();
  #runs: EntryRun[] = [];
  #entries: Entry[] = [];

  /**
   * Adds an observation. Returns false if it cannot be batched and must be emitted separately after
   * this batch.
   */
  add(observation: CoreObservation): boolean {
    switch (observation.kind) {
      case "log-appended":
        this.count += observation.entries.length;
        for (const entry of observation.entries) this.#entries.push(entry);
        if (this.#entries.length > COMPACT_AT_ENTRIES) this.#compact();
        break;
      case "durable-advanced":
        this.durableIndex = observation.durableIndex;
        break;
      case "commit-advanced":
        this.commit = observation;
        break;
      case "progress-changed": {
        const { kind: _, ...progress } = observation;
        this.progress.set(progress.peerId, progress);
        break;
      }
      case "election-timer-reset":
        this.timerReset = true;
        break;
      default:
        return false;
    }
    this.count += 1;
    return true;
  }

  /**
   * Removes and returns the newest appended entries that fit in a view, and a summary of the older
   * ones as one index range per term.
   */
  takeAppended(): { readonly runs: readonly EntryRun[]; readonly entries: readonly Entry[] } {
    this.#compact();
    return { runs: this.#runs.splice(0), entries: this.#entries.splice(0) };
  }

  #compact(): void {
    const excess = this.#entries.length - ENTRIES_IN_VIEW_MAX;
    if (excess <= 0) return;
    this.#runs = entryRunsOf(this.#entries.slice(0, excess), this.#runs);
    this.#entries = this.#entries.slice(excess);
  }
}

/**
 * Summarizes consecutive entries as one index range (run) per term, continuing the runs in
 * `before`.
 */
export function entryRunsOf(
  entries: readonly Entry[],
  before: readonly EntryRun[] = [],
): EntryRun[] {
  const runs = [...before];
  for (let from = 0; from < entries.length;) {
    const { index: firstIndex, term } = entries[from] as Entry;
    let end = from + 1;
    while (entries[end]?.term === term) end += 1;
    const count = end - from;
    const last = runs.at(-1);
    if (last !== undefined && last.term === term && last.firstIndex + last.count === firstIndex) {
      runs[runs.length - 1] = { ...last, count: last.count + count };
    } else runs.push({ firstIndex, count, term });
    from = end;
  }
  return runs;
}
