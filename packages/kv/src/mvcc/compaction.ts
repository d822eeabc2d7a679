/**
 * MVCC compaction: the compact command, and the policy for automatic compaction. A compaction only
 * raises the oldest readable revision. `Store.prune` frees the memory later, a little at a time.
 */
import { knob } from "@raftarium/knobs";
import { encodeCommand } from "../codec/command.ts";
import { ERRORS } from "../errors.ts";
import type { KvResult } from "../types.ts";
import type { Store } from "./store.ts";

export interface CompactionOptions {
  /** Number of past revisions that stay readable; older ones are compacted. May be 0. */
  readonly historyRevisionsMax?: number;
  /** Memory limit for the extra history that `keepFrom` retains. Defaults to 64 MiB. */
  readonly historyBytesMax?: number;
}

const HISTORY_REVISIONS_MAX = 10_000;

const HISTORY_BYTES_MAX = knob("compaction.historyBytesMax", 64 * 1024 * 1024, [300, 5000]);

/** Executes a compact command. Fails if `revision` is already compacted or in the future. */
export function compact(store: Store, revision: number): KvResult {
  if (revision <= store.compactedRevision) return ERRORS.compacted;
  if (revision > store.revision) return ERRORS.futureRevision;
  store.compact(revision);
  return { ok: true, response: { kind: "compact", revision: store.revision } };
}

/**
 * Returns the command for the next automatic compaction, or null if the history is still short
 * enough.
 */
export function dueCompaction(
  { revision, compactedRevision, historyBytes }: Store,
  options: CompactionOptions,
  keptRevision: number,
): Uint8Array | null {
  const { historyRevisionsMax = HISTORY_REVISIONS_MAX } = options;
  const { historyBytesMax = HISTORY_BYTES_MAX.value } = options;
  const first = Math.max(compactedRevision, 1);
  let target = revision - historyRevisionsMax;
  // If the retained history exceeds its memory limit, compact the older half.
  const kept = historyBytes <= historyBytesMax ? keptRevision : Math.ceil((first + revision) / 2);
  if (keptRevision < target) target = Math.min(target, kept);
  if (target - first <= Math.ceil(historyRevisionsMax / 2)) return null;
  return encodeCommand({ kind: "compact", revision: target });
}
