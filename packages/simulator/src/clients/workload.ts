/**
 * Generates the key-value workload. It uses few keys and unique values, so that each read
 * identifies the write that it observed.
 */
import type { Action, KeyValue, Value } from "@raftarium/linearizability";
import type { Rng } from "@raftarium/sim-environment/base/rng";
import { KEY_PREFIX } from "@raftarium/sim-environment/base/workload-keys";

export interface KvWorkloadSettings {
  readonly keyCount: number;
  readonly valueBytesMax: number;
  /** Fraction of operations that are forced to be deletes, in addition to the normal mix. */
  readonly deleteShare: number;
  /** Fraction of operations that are forced to be reads, in addition to the normal mix. */
  readonly readShare: number;
}

/** The last value that a client saw for each key, used as the expected value in comparisons. */
export type LastSeenValues = Map<string, Value>;

/** Samples a client's next operation. Its result fields are null or empty. */
export function sampleAction(
  rng: Rng,
  workload: KvWorkloadSettings,
  requestId: number,
  lastSeen: LastSeenValues,
): Action {
  const key = sampleKey(rng, workload);
  const value = sampleValue(rng, workload, requestId);
  if (rng.happens(workload.readShare)) return { kind: "get", key, value: null };
  if (rng.happens(workload.deleteShare)) return { kind: "delete", key };
  const dice = rng.integer(0, 99);
  if (dice < 4) return sampleAllKeysTxn(rng, workload, requestId % 2 === 0 ? { key, value } : null);
  if (dice < 40) return { kind: "get", key, value: null };
  if (dice < 70) return { kind: "put", key, value };
  if (dice < 78) return { kind: "delete", key };
  if (dice < 92) {
    return { kind: "cas", key, expected: expectation(rng, key, lastSeen), value, swapped: null };
  }
  return sampleTxn(rng, workload, key, value, lastSeen);
}

/**
 * Samples a transaction that either reads all keys or deletes all keys. A deleting transaction may
 * also put one key.
 */
function sampleAllKeysTxn(
  rng: Rng,
  { keyCount }: KvWorkloadSettings,
  put: KeyValue | null,
): Action {
  const all = Array.from({ length: keyCount }, (_, at) => ({ key: keyOf(at + 1), value: null }));
  const isRead = rng.happens(0.7);
  const written = all.map((each) => (each.key === put?.key ? put : each));
  const [writes, reads] = isRead ? [[], all] : [written, []];
  return { kind: "txn", compare: [], writes, reads, succeeded: null };
}

function sampleTxn(
  rng: Rng,
  workload: KvWorkloadSettings,
  key: string,
  value: string,
  lastSeen: LastSeenValues,
): Action {
  const other = sampleKey(rng, workload);
  const writes: KeyValue[] = [{ key, value }];
  if (other !== key) writes.push({ key: other, value: rng.happens(0.3) ? null : `${value}b` });
  const compare = rng.happens(0.7) ? [{ key, value: expectation(rng, key, lastSeen) }] : [];
  return { kind: "txn", compare, writes, reads: [{ key: other, value: null }], succeeded: null };
}

function expectation(rng: Rng, key: string, lastSeen: LastSeenValues): Value {
  return rng.happens(0.1) ? null : (lastSeen.get(key) ?? null);
}

function sampleKey(rng: Rng, workload: KvWorkloadSettings): string {
  return keyOf(rng.integer(1, workload.keyCount));
}

function keyOf(number: number): string {
  return `${KEY_PREFIX}${number}`;
}

function sampleValue(rng: Rng, workload: KvWorkloadSettings, requestId: number): string {
  const value = `v${requestId}`;
  if (workload.valueBytesMax <= 8) return value;
  return value.padEnd(rng.integer(value.length, workload.valueBytesMax), ".");
}
