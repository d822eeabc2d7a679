import type { Entry, LogIndex, SnapshotMetadata } from "@raftarium/raft";
import type { Ports } from "./options.ts";
import type { Applied } from "./ports.ts";
import { restoreMachine } from "./restore.ts";
import type { Steps } from "./steps.ts";

/** Entries applied in one turn, so that a long replay never blocks heartbeats. */
const ENTRIES_PER_TURN_MAX = 256;
/** After so many bytes of commands a turn ends: a few large commands take as long as many small ones. */
const BYTES_PER_TURN = 64 * 1024;
/**
 * A large batch takes at least this many turns: its first clients get their answers, and send their
 * next requests, while the rest is applied. In a single turn all would wait for each other.
 */
const TURNS_PER_BATCH = 4;
/** No turn applies fewer entries than this. */
const ENTRIES_PER_TURN_MIN = 16;

interface Listener<Result> {
  /** Where the state machine stands at the start. */
  readonly startIndex: LogIndex;
  /** `applied` null: a no-op or a configuration, nothing for the state machine. */
  onEntry(entry: Entry, applied: Applied<Result> | null): void;
  onRestored(snapshot: SnapshotMetadata): void;
  /** The state machine stands at `index` now. */
  onApplied(index: LogIndex): void;
}

type Job =
  | { readonly kind: "apply"; readonly entries: readonly Entry[]; position: number }
  | { readonly kind: "restore"; readonly snapshot: SnapshotMetadata };

/** Feeds the state machine: strictly in order, without gaps, a bounded number in each turn. */
export class Applier<Result> {
  readonly #ports: Ports<Result>;
  readonly #listener: Listener<Result>;
  readonly #jobs: Job[] = [];
  /** Highest index given to the machine. Grows by one, or jumps up by a restore. */
  #appliedIndex: LogIndex;
  /** True while a deferred turn or a restore is under way: jobs only queue up. */
  #busy = false;
  /**
   * The snapshot to restore was replaced by a newer one: entries can't be applied until that one is
   * restored.
   */
  #awaitsRestore = false;

  /** Of all entries that were applied since the node started. */
  appliedBytes = 0;

  /** Of the next entry, which was begun. */
  #steps: Steps<Applied<Result>> | null = null;

  constructor(ports: Ports<Result>, listener: Listener<Result>) {
    this.#ports = ports;
    this.#listener = listener;
    this.#appliedIndex = listener.startIndex;
  }

  apply(entries: readonly Entry[]): void {
    this.#jobs.push({ kind: "apply", entries, position: 0 });
    if (!this.#busy) this.#work();
  }

  restore(snapshot: SnapshotMetadata): void {
    this.#jobs.push({ kind: "restore", snapshot });
    if (!this.#busy) this.#work();
  }

  /** A command is being carried out in steps: the machine is between two indexes. */
  get isAmidCommand(): boolean {
    return this.#steps !== null;
  }

  #work(): void {
    let entriesLeft = ENTRIES_PER_TURN_MAX;
    let bytesLeft = BYTES_PER_TURN;
    for (let job = this.#jobs[0]; job !== undefined; job = this.#jobs[0]) {
      if (job.kind === "restore") return this.#restore(job.snapshot);
      if (this.#awaitsRestore) {
        this.#jobs.shift();
        continue;
      }
      const { entries } = job;
      const share = Math.max(Math.ceil(entries.length / TURNS_PER_BATCH), ENTRIES_PER_TURN_MIN);
      const end = Math.min(entries.length, job.position + Math.min(entriesLeft, share));
      entriesLeft -= end - job.position;
      while (job.position < end && bytesLeft > 0) {
        const entry = entries[job.position] as Entry;
        if (!this.#applyEntry(entry)) return this.#goOnLater();
        job.position += 1;
        bytesLeft -= entry.data.length;
      }
      if (job.position < entries.length) return this.#goOnLater();
      this.#jobs.shift();
      this.#listener.onApplied(this.#appliedIndex);
    }
  }

  #goOnLater(): void {
    this.#busy = true;
    this.#ports.scheduler.defer(() => {
      this.#busy = false;
      this.#work();
    });
    this.#listener.onApplied(this.#appliedIndex);
  }

  /** False: it takes more steps, and is to be tried again in another turn. */
  #applyEntry(entry: Entry): boolean {
    const { index, data } = entry;
    if (index !== this.#appliedIndex + 1) {
      throw new Error(
        `cannot apply an entry: expected index ${this.#appliedIndex + 1}, got ${index}`,
      );
    }
    let applied: Applied<Result> | null = null;
    if (entry.kind === "command") {
      const { machine } = this.#ports;
      this.#steps ??= machine.applyInSteps?.(data, index) ?? null;
      const step = this.#steps?.next();
      if (step?.done === false) return false;
      this.#steps = null;
      applied = step?.value ?? machine.apply(data, index);
    }
    this.#appliedIndex = index;
    this.appliedBytes += data.length;
    this.#listener.onEntry(entry, applied);
    return true;
  }

  #restore(snapshot: SnapshotMetadata): void {
    this.#busy = true;
    restoreMachine(this.#ports.storage, this.#ports.machine, snapshot.index, (found) => {
      this.#busy = false;
      this.#jobs.shift();
      // Not found: a newer snapshot has replaced it, and its own restore follows. It covers the
      // entries in between.
      this.#awaitsRestore = !found;
      if (found) {
        this.#appliedIndex = snapshot.index;
        this.#listener.onRestored(snapshot);
        this.#listener.onApplied(snapshot.index);
      }
      this.#work();
    });
  }
}
