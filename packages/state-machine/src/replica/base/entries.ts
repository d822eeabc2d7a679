/**
 * The log encoding of the entries that only a custom state machine's cluster has. The type codes
 * continue those of sessions/commands.ts:
 *
 *     0 5   time  entry               a command or a session entry, with the leader's clock
 *     0 6   versions  seed  time      a switch to a cluster version and a state machine version
 *     0 7   first index  checksums    a checkpoint of cluster version 1
 *     0 8   seven numbers  checksums  a checkpoint (see `Checkpoint`)
 *     0 9   node  disputed index      the operator names the node whose state all others copy
 *     0 10  time                      the operator resets the time
 *     0 11  time  command             the command of a timer, at cluster version 4
 *     0 12  …                         a part of a batch of commands with their effects (see batch-format.ts)
 *
 * Numbers take eight bytes and checksums four (little-endian).
 */
import { EMPTY, allocatePooled, getU32, getU64, putU32, putU64 } from "@raftarium/bytes";
import { rulesFor } from "../../rules.ts";
import { BATCH_TYPE, readBatchPart, type BatchPart } from "./batch-format.ts";
import { packVersions, unpackVersions, type Versions } from "../../machine/versions.ts";

/** Consecutive log entries, including both ends. */
export interface IndexRange {
  readonly firstIndex: number;
  readonly lastIndex: number;
}

/** The checksums of consecutive log entries. */
export interface ChecksumRange {
  readonly firstIndex: number;
  readonly checksums: readonly number[];
}

/** The results on which a majority of the voters agrees. */
export interface Checkpoint extends ChecksumRange {
  /** The index of the state whose hash is confirmed, or 0. */
  readonly hashIndex: number;
  readonly hash: number;
  /** If true, every node hashes the state that it has at this entry. */
  readonly startsHash: boolean;
  /** The new value of `ReplicaState.tiedIndex`. */
  readonly tiedIndex: number;
  /** Commands that a differing replica has acknowledged. */
  readonly disputed: IndexRange | null;
}

export const EMPTY_CHECKPOINT: Checkpoint = {
  firstIndex: 0,
  checksums: [],
  hashIndex: 0,
  hash: 0,
  startsHash: false,
  tiedIndex: 0,
  disputed: null,
};

export interface VersionSwitch extends Versions {
  readonly seed: number;
  readonly timeMs: number;
}

export type ReplicaEntry =
  /** `timeMs` is 0 for an entry without a timestamp. */
  | { readonly kind: "command"; readonly timeMs: number; readonly bytes: Uint8Array }
  | { readonly kind: "timer"; readonly timeMs: number; readonly command: Uint8Array }
  | ({ readonly kind: "batch" } & BatchPart)
  | ({ readonly kind: "switch" } & VersionSwitch)
  | ({ readonly kind: "checkpoint" } & Checkpoint)
  /** `disputedIndex` is the index from which the source had diverged, or 0. */
  | { readonly kind: "source"; readonly sourceId: number; readonly disputedIndex: number }
  | { readonly kind: "time-reset"; readonly timeMs: number };

const [STAMPED, SWITCH, CHECKSUMS, CHECKPOINT, SOURCE, TIME_RESET, TIMER] = [
  5, 6, 7, 8, 9, 10, 11,
] as const;

/** Returns the offset of a number, which follows the two bytes of the type code. */
const offsetOf = (position: number): number => 2 + 8 * position;

export function timestampedEntry(timeMs: number, entry: Uint8Array): Uint8Array {
  return entryOfNumbers(STAMPED, [timeMs], entry);
}

export function versionSwitchEntry(versions: Versions, seed: number, timeMs: number): Uint8Array {
  return entryOfNumbers(SWITCH, [packVersions(versions), seed, timeMs]);
}

export function checkpointEntry(checkpoint: Checkpoint): Uint8Array {
  const checksums = encodeChecksums(checkpoint.checksums);
  const { firstIndex, hashIndex, hash, startsHash, tiedIndex, disputed } = checkpoint;
  const numbers = [firstIndex, hashIndex, hash, Number(startsHash), tiedIndex];
  numbers.push(disputed?.firstIndex ?? 0, disputed?.lastIndex ?? 0);
  return entryOfNumbers(CHECKPOINT, numbers, checksums);
}

export function sourceEntry(sourceId: number, disputedIndex: number): Uint8Array {
  return entryOfNumbers(SOURCE, [sourceId, disputedIndex]);
}

export function timeResetEntry(timeMs: number): Uint8Array {
  return entryOfNumbers(TIME_RESET, [timeMs]);
}

function entryOfNumbers(type: number, numbers: number[], rest: Uint8Array = EMPTY): Uint8Array {
  const bytes = allocatePooled(offsetOf(numbers.length) + rest.length);
  bytes[1] = type;
  for (let at = 0; at < numbers.length; at += 1) putU64(bytes, offsetOf(at), numbers[at]!);
  bytes.set(rest, offsetOf(numbers.length));
  return bytes;
}

export function encodeChecksums(checksums: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(4 * checksums.length);
  for (let at = 0; at < checksums.length; at += 1) putU32(bytes, 4 * at, checksums[at]!);
  return bytes;
}

export function decodeChecksums(bytes: Uint8Array): number[] {
  const checksums: number[] = [];
  for (let at = 0; at < bytes.length; at += 4) checksums.push(getU32(bytes, at));
  return checksums;
}

export function isCheckpoint(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && (bytes[1] === CHECKPOINT || bytes[1] === CHECKSUMS);
}

/** Decodes a log entry. Clients cannot forge these types, because their commands are escaped. */
export function readReplicaEntry(bytes: Uint8Array): ReplicaEntry {
  if (bytes[0] !== 0 || bytes[1] !== STAMPED) return readRareEntry(bytes);
  const timeMs = getU64(bytes, offsetOf(0));
  return { kind: "command", timeMs, bytes: bytes.subarray(offsetOf(1)) };
}

function readRareEntry(bytes: Uint8Array): ReplicaEntry {
  const number = (at: number): number => getU64(bytes, offsetOf(at));
  switch (bytes[0] === 0 ? bytes[1] : null) {
    case BATCH_TYPE:
      return { kind: "batch", ...readBatchPart(bytes) };
    case TIMER:
      return { kind: "timer", timeMs: number(0), command: bytes.subarray(offsetOf(1)) };
    case SWITCH: {
      const versions = unpackVersions(number(0));
      const timeMs = rulesFor(versions).comparesStates ? number(2) : 0;
      return { kind: "switch", ...versions, seed: number(1), timeMs };
    }
    case CHECKSUMS: {
      const checksums = decodeChecksums(bytes.subarray(offsetOf(1)));
      return { kind: "checkpoint", ...EMPTY_CHECKPOINT, firstIndex: number(0), checksums };
    }
    case CHECKPOINT:
      return {
        kind: "checkpoint",
        firstIndex: number(0),
        hashIndex: number(1),
        hash: number(2),
        startsHash: number(3) === 1,
        tiedIndex: number(4),
        disputed: number(5) === 0 ? null : { firstIndex: number(5), lastIndex: number(6) },
        checksums: decodeChecksums(bytes.subarray(offsetOf(7))),
      };
    case SOURCE:
      return { kind: "source", sourceId: number(0), disputedIndex: number(1) };
    case TIME_RESET:
      return { kind: "time-reset", timeMs: number(0) };
    case null:
    case undefined:
    default:
      return { kind: "command", timeMs: 0, bytes };
  }
}
