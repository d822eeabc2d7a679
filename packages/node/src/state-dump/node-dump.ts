/**
 * Dumps a node's in-memory state as plain data. Another node can resume from the dump and a copy of
 * the disk.
 */
import { crc32c } from "@raftarium/bytes";
import type { Entry, Raft } from "@raftarium/raft";
import type { StateMachine } from "../ports.ts";
import { dumpCore, resumeCore, type CoreImage } from "./core-dump.ts";

/** The snapshot thresholds of `RaftNodeOptions`. */
interface SnapshotLimits {
  readonly snapshotEntries: number;
  readonly snapshotBytes: number;
}

export interface NodeImage {
  readonly core: CoreImage;
  /** The number of messages sent so far, so that later messages get new sequence numbers. */
  readonly messageSequence: number;
  readonly options: SnapshotLimits;
  /**
   * The size and checksum of the state machine, which is rebuilt from the snapshot and the log
   * rather than copied.
   */
  readonly machine: { readonly bytes: number; readonly crc: number };
}

type Machine = Pick<StateMachine<unknown>, "apply" | "snapshot">;

/** Returns a dump of the node, or null while storage or the state machine has pending work. */
export function dumpNode(
  raft: Raft,
  machine: Machine,
  { snapshotEntries, snapshotBytes }: SnapshotLimits,
  messageSequence: number,
): NodeImage | null {
  const core = dumpCore(raft);
  if (core === null) return null;
  const options = { snapshotEntries, snapshotBytes };
  return { core, messageSequence, options, machine: checksumOf(machine) };
}

/**
 * Brings the core and the state machine to the dumped state. The state machine must have been
 * restored from the snapshot.
 *
 * @returns the entries that were replayed after the snapshot.
 */
export function resumeNode(raft: Raft, machine: Machine, image: NodeImage): readonly Entry[] {
  resumeCore(raft, image.core);
  const { snapshotIndex, appliedIndex } = raft.status();
  const entries = raft.entries(snapshotIndex + 1, appliedIndex);
  for (const { kind, data, index } of entries) if (kind === "command") machine.apply(data, index);
  const { bytes, crc } = checksumOf(machine);
  if (bytes !== image.machine.bytes || crc !== image.machine.crc) {
    throw new Error(
      `cannot resume node ${raft.status().id}: expected a state machine of ` +
        `${image.machine.bytes} bytes with checksum ${image.machine.crc}, got ${bytes} and ${crc}`,
    );
  }
  return entries;
}

function checksumOf(machine: Machine): NodeImage["machine"] {
  let bytes = 0;
  let crc = 0;
  for (const chunk of machine.snapshot()) {
    bytes += chunk.length;
    crc = crc32c(chunk, 0, chunk.length, crc);
  }
  return { bytes, crc };
}
