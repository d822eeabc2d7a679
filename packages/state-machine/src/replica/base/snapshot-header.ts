/**
 * The replicated state that surrounds a custom state machine, and the header in which a snapshot
 * stores it. Snapshots have no header before the first switch.
 */
import { EMPTY, getU64, putU64 } from "@raftarium/bytes";
import { CLUSTER_VERSION } from "@raftarium/node";
import { rulesFor } from "../../rules.ts";
import {
  sizeOfParts,
  toCommandNumber,
  type CommandNumber,
  type PartialBatch,
} from "./batch-format.ts";
import type { IndexRange } from "./entries.ts";
import { packVersions, unpackVersions } from "../../machine/versions.ts";

export interface ReplicaState {
  clusterVersion: number;
  /** The state machine version that is in use, or 0 before the first switch. */
  version: number;
  seed: number;
  /** The highest timestamp so far. */
  timeMs: number;
  /** The index of the last command that reached the state machine, or of a later source entry. */
  commandIndex: number;
  /** The last number that a batch or a switch has used. It is 0 before cluster version 5. */
  commandNumber: CommandNumber;
  partialBatch: PartialBatch | null;
  /** The index of the state whose hash awaits a majority, or 0. */
  hashIndex: number;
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
  commandNumber: toCommandNumber(0),
  partialBatch: null,
  hashIndex: 0,
  tiedIndex: 0,
  disputes: [],
};

/** The header has room for this many disputed ranges. */
export const DISPUTES_MAX = 8;

const MAGIC = [0x52, 0x53, 0x56, 1] as const;
/** This field is the writer's hash of the state, or 0. */
const HASH_FIELD = 6 + 2 * DISPUTES_MAX;
/** From cluster version 5, the command number and the partial batch's term, serial and size follow, and then its bytes. */
const [NUMBER_FIELD, PARTIAL_BYTES_FIELD] = [HASH_FIELD + 1, HASH_FIELD + 4];
const offsetOf = (field: number): number => MAGIC.length + 8 * field;

function fieldCountOf(clusterVersion: number): number {
  const { comparesStates, storesEffects } = rulesFor({ clusterVersion });
  if (storesEffects) return PARTIAL_BYTES_FIELD + 1;
  return comparesStates ? HASH_FIELD + 1 : 4;
}

/**
 * Prepends the header to a snapshot. Empty chunks pause the writer between the steps of the hash.
 *
 * @param hash computes the hash of the same state as `body`, or is null if the header stores none
 */
export function withReplicaHeader(
  state: ReplicaState,
  hash: Generator<unknown, number> | null,
  body: IterableIterator<Uint8Array>,
): IterableIterator<Uint8Array> {
  const header = encodeReplicaHeader(state);
  function* chunks(): Generator<Uint8Array> {
    let isAbandoned = true;
    try {
      let step = hash?.next();
      yield EMPTY;
      yield header.subarray(0, offsetOf(HASH_FIELD));
      for (; step?.done === false; step = hash!.next()) yield EMPTY;
      if (step?.done === true) putU64(header, offsetOf(HASH_FIELD), step.value);
      if (header.length > offsetOf(HASH_FIELD)) yield header.subarray(offsetOf(HASH_FIELD));
      isAbandoned = false;
    } finally {
      hash?.return(0);
      if (isAbandoned) body.return?.();
    }
    yield* body;
  }
  // The first step fixes the state that is hashed, and makes `return` run the cleanup.
  const started = chunks();
  started.next();
  return started;
}

/** Returns the hash in a complete header, or 0 if it has none. */
export function storedHashOf(start: Uint8Array): number {
  return snapshotHeaderSize(start) > offsetOf(HASH_FIELD) ? getU64(start, offsetOf(HASH_FIELD)) : 0;
}

function encodeReplicaHeader(state: ReplicaState): Uint8Array {
  const { seed, timeMs, commandIndex, hashIndex, tiedIndex, disputes } = state;
  const fields = [packVersions(state), seed, timeMs, commandIndex, hashIndex, tiedIndex];
  for (const { firstIndex, lastIndex } of disputes) fields.push(firstIndex, lastIndex);
  const { term = 0, serial = 0, parts = [] } = state.partialBatch ?? {};
  fields.length = NUMBER_FIELD;
  fields.push(state.commandNumber, term, serial, sizeOfParts(parts));
  const count = fieldCountOf(state.clusterVersion);
  const bytes = new Uint8Array(offsetOf(count) + sizeOfParts(parts));
  bytes.set(MAGIC);
  for (let at = 0; at < count; at += 1) putU64(bytes, offsetOf(at), fields[at] ?? 0);
  let offset = offsetOf(count);
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

/**
 * Returns the size of the header with which a snapshot begins, or 0 if it has none. If `start` ends
 * within the header's fields, the result is a lower bound.
 */
export function snapshotHeaderSize(start: Uint8Array): number {
  if (MAGIC.some((byte, at) => start[at] !== byte)) return 0;
  if (start.length < offsetOf(1)) return offsetOf(1);
  const size = offsetOf(fieldCountOf(unpackVersions(getU64(start, offsetOf(0))).clusterVersion));
  const hasPartialBytes = size > offsetOf(PARTIAL_BYTES_FIELD) && start.length >= size;
  return hasPartialBytes ? size + getU64(start, offsetOf(PARTIAL_BYTES_FIELD)) : size;
}

/** Returns the header's contents, null if there is no header, or undefined if `start` is too short. */
export function decodeReplicaHeader(start: Uint8Array): ReplicaState | null | undefined {
  const size = snapshotHeaderSize(start);
  if (start.length < Math.max(MAGIC.length, size)) return undefined;
  if (size === 0) return null;
  const field = (at: number): number => (offsetOf(at) < size ? getU64(start, offsetOf(at)) : 0);
  const disputes: IndexRange[] = [];
  for (let at = 6; at < HASH_FIELD && field(at) > 0; at += 2) {
    disputes.push({ firstIndex: field(at), lastIndex: field(at + 1) });
  }
  const partial = start.slice(size - field(PARTIAL_BYTES_FIELD), size);
  const [term, serial] = [field(NUMBER_FIELD + 1), field(NUMBER_FIELD + 2)];
  return {
    ...unpackVersions(field(0)),
    seed: field(1),
    timeMs: field(2),
    commandIndex: field(3),
    commandNumber: toCommandNumber(field(NUMBER_FIELD)),
    partialBatch: partial.length === 0 ? null : { term, serial, parts: [partial] },
    hashIndex: field(4),
    tiedIndex: field(5),
    disputes,
  };
}
