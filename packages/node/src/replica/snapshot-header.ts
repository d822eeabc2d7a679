/**
 * The replicated state that surrounds a custom state machine, and the header in which a snapshot
 * stores it. Snapshots have no header before the first switch.
 */
import { getU64, putU64 } from "@raftarium/bytes";
import { CLUSTER_VERSION } from "../cluster-version.ts";
import type { IndexRange } from "./entries.ts";
import { packVersions, unpackVersions } from "./versions.ts";

export interface ReplicaState {
  clusterVersion: number;
  /** The state machine version that is in use, or 0 before the first switch. */
  version: number;
  seed: number;
  /** The highest timestamp so far. */
  timeMs: number;
  /** The index of the last command that reached the state machine, or of a later source entry. */
  commandIndex: number;
  /** The index of the state whose hash awaits a majority, or 0. */
  hashIndex: number;
  /** The hash that a majority has confirmed for the current state, or 0 if the state has changed since. */
  confirmedHash: number;
  /** The index from which the voters may differ without a majority for any of them, or 0. */
  tiedIndex: number;
  /** The commands that a differing replica has acknowledged, in log order. */
  disputes: readonly IndexRange[];
}

export const INITIAL_REPLICA_STATE: Readonly<ReplicaState> = {
  clusterVersion: CLUSTER_VERSION.plain,
  version: 0,
  seed: 0,
  timeMs: 0,
  commandIndex: 0,
  hashIndex: 0,
  confirmedHash: 0,
  tiedIndex: 0,
  disputes: [],
};

/** The header has room for this many disputed ranges. */
export const DISPUTES_MAX = 8;

const MAGIC = [0x52, 0x53, 0x56, 1] as const;
const offsetOf = (field: number): number => MAGIC.length + 8 * field;
const fieldCountOf = (clusterVersion: number): number =>
  clusterVersion < CLUSTER_VERSION.stateHashes ? 4 : 7 + 2 * DISPUTES_MAX;

export function encodeReplicaHeader(state: ReplicaState): Uint8Array {
  const { seed, timeMs, commandIndex, hashIndex, tiedIndex, confirmedHash, disputes } = state;
  const fields = [
    packVersions(state),
    seed,
    timeMs,
    commandIndex,
    hashIndex,
    tiedIndex,
    confirmedHash,
  ];
  for (const { firstIndex, lastIndex } of disputes) fields.push(firstIndex, lastIndex);
  const count = fieldCountOf(state.clusterVersion);
  const bytes = new Uint8Array(offsetOf(count));
  bytes.set(MAGIC);
  for (let at = 0; at < count; at += 1) putU64(bytes, offsetOf(at), fields[at] ?? 0);
  return bytes;
}

/**
 * Returns the size of the header with which a snapshot begins, or 0 if it has none. If `start` ends
 * within the first field, the result is a lower bound.
 */
export function snapshotHeaderSize(start: Uint8Array): number {
  if (MAGIC.some((byte, at) => start[at] !== byte)) return 0;
  if (start.length < offsetOf(1)) return offsetOf(1);
  return offsetOf(fieldCountOf(unpackVersions(getU64(start, offsetOf(0))).clusterVersion));
}

/** Returns the header's contents, null if there is no header, or undefined if `start` is too short. */
export function decodeReplicaHeader(start: Uint8Array): ReplicaState | null | undefined {
  const size = snapshotHeaderSize(start);
  if (start.length < Math.max(MAGIC.length, size)) return undefined;
  if (size === 0) return null;
  const field = (at: number): number => (offsetOf(at) < size ? getU64(start, offsetOf(at)) : 0);
  const disputes: IndexRange[] = [];
  for (let at = 7; field(at) > 0; at += 2) {
    disputes.push({ firstIndex: field(at), lastIndex: field(at + 1) });
  }
  return {
    ...unpackVersions(field(0)),
    seed: field(1),
    timeMs: field(2),
    commandIndex: field(3),
    hashIndex: field(4),
    tiedIndex: field(5),
    confirmedHash: field(6),
    disputes,
  };
}
