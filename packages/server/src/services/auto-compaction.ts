/**
 * Protects recent MVCC history from auto-compaction, so that clients can resume from a revision
 * that is a few minutes old. Every node records when it reached each revision, so a new leader
 * knows this too.
 */
import type { KvMachine } from "@raftarium/kv";

/** The interval between two updates, in cluster time. */
const LOOK_MS = 1000;
/** The number of revision samples per retention period. */
const MARKS = 30;

interface Mark {
  readonly atMs: number;
  readonly revision: number;
}

export class HistoryKeeper {
  readonly #machine: Pick<KvMachine, "keepFrom" | "stats">;
  readonly #keptMs: number;
  readonly #marks: Mark[] = [];
  #lookAtMs = -Infinity;

  constructor(machine: Pick<KvMachine, "keepFrom" | "stats">, keptMs: number) {
    this.#machine = machine;
    this.#keptMs = keptMs;
  }

  /** Tells the store which revisions to retain. Call this periodically with the cluster time. */
  look(nowMs: number): void {
    if (this.#keptMs === 0 || nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + LOOK_MS;
    const marks = this.#marks;
    const { revision } = this.#machine.stats();
    const last = marks.at(-1);
    if (last === undefined || nowMs - last.atMs >= this.#keptMs / MARKS) {
      marks.push({ atMs: nowMs, revision });
    }
    while (marks.length > 1 && nowMs - marks[1]!.atMs >= this.#keptMs) marks.shift();
    const [oldest] = marks;
    const isOldEnough = oldest !== undefined && nowMs - oldest.atMs >= this.#keptMs;
    this.#machine.keepFrom(isOldEnough ? oldest.revision : 0);
  }
}
