/**
 * Protects recent MVCC history from auto-compaction, so that clients can resume from a revision
 * that is a few minutes old. Every node records when it reached each revision, so a new leader
 * knows this too.
 */
import type { KvMachine } from "@raftarium/kv";

/** The interval at which the retained history is updated, in cluster time. */
const UPDATE_INTERVAL_MS = 1000;
/** The number of revision samples per retention period. */
const SAMPLES_PER_PERIOD = 30;

interface RevisionSample {
  readonly atMs: number;
  readonly revision: number;
}

export class HistoryRetention {
  readonly #machine: Pick<KvMachine, "keepFrom" | "stats">;
  readonly #retentionMs: number;
  readonly #samples: RevisionSample[] = [];
  #nextUpdateMs = -Infinity;

  constructor(machine: Pick<KvMachine, "keepFrom" | "stats">, retentionMs: number) {
    this.#machine = machine;
    this.#retentionMs = retentionMs;
  }

  /** Tells the store which revisions to retain. Call this periodically with the cluster time. */
  update(nowMs: number): void {
    if (this.#retentionMs === 0 || nowMs < this.#nextUpdateMs) return;
    this.#nextUpdateMs = nowMs + UPDATE_INTERVAL_MS;
    const samples = this.#samples;
    const { revision } = this.#machine.stats();
    const last = samples.at(-1);
    if (last === undefined || nowMs - last.atMs >= this.#retentionMs / SAMPLES_PER_PERIOD) {
      samples.push({ atMs: nowMs, revision });
    }
    while (samples.length > 1 && nowMs - samples[1]!.atMs >= this.#retentionMs) samples.shift();
    const [oldest] = samples;
    const isOldEnough = oldest !== undefined && nowMs - oldest.atMs >= this.#retentionMs;
    this.#machine.keepFrom(isOldEnough ? oldest.revision : 0);
  }
}
