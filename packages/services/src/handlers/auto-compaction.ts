/**
 * Protects recent MVCC history from auto-compaction, so that clients can resume from a revision
 * that is a few minutes old. Every node records when it reached each revision, so a new leader
 * knows this too. A configured retention also compacts on a schedule.
 */
import { encodeCommand, type KvMachine } from "@raftarium/kv";
import type { KvServiceParts } from "./kv.ts";

/** The interval at which the retained history is updated, in cluster time. */
const UPDATE_INTERVAL_MS = 1000;
/** The number of revision samples per retention period. */
const SAMPLES_PER_PERIOD = 30;
/** The interval between scheduled compactions, in cluster time. */
const COMPACTION_INTERVAL_MS = 5000;

interface RevisionSample {
  readonly atMs: number;
  readonly revision: number;
}

export class HistoryRetention {
  /** The oldest revision that is protected by its age, as of the last update. */
  keptRevision = Infinity;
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
    this.keptRevision = isOldEnough ? oldest.revision : 0;
    this.#machine.keepFrom(this.keptRevision);
  }
}

/**
 * Applies the retention as time passes, and returns a function that stops this. The store's own
 * maintenance is triggered by writes, so it would never compact a quiet cluster.
 */
export function startRetention({
  host,
  hosted,
}: Pick<KvServiceParts, "host" | "hosted">): () => void {
  const { node, machine } = hosted;
  const retention = new HistoryRetention(machine, host.historyMsMin);
  let nextCompactionMs = 0;
  let isProposing = false;
  return host.onTimeAdvance(() => {
    const nowMs = host.clusterMs();
    retention.update(nowMs);
    if (host.retainedRevisions === undefined || nowMs < nextCompactionMs) return;
    nextCompactionMs = nowMs + COMPACTION_INTERVAL_MS;
    if (isProposing || node.basicStatus().role !== "leader") return;
    const { revision, compactedRevision } = machine.stats();
    const target = Math.min(retention.keptRevision, revision - host.retainedRevisions);
    // An empty store is at revision 1.
    if (target <= Math.max(compactedRevision, 1)) return;
    isProposing = true;
    const command = encodeCommand({ kind: "compact", revision: target });
    node.propose(machine.withPrincipal("cluster", command), () => (isProposing = false));
  });
}
