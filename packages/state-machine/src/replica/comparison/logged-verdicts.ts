/** The contents of the checkpoints that are in the log, and that may not be applied yet. */
import { CLUSTER_VERSION } from "@raftarium/node";
import type { Entry, LogIndex } from "@raftarium/raft";
import { REJECTED_CHECKSUM, WRAPPED_REJECTED_CHECKSUM } from "../../values/checksums.ts";
import { isCheckpoint, readReplicaEntry, type Checkpoint } from "../base/entries.ts";

export class LoggedVerdicts {
  /** The index of the last state whose hash a checkpoint confirms, or 0. */
  hashIndex: LogIndex = 0;
  /** The entries that a majority has rejected, in ascending order, with their checksums. */
  readonly #rejected = new Map<LogIndex, number>();
  /** The first index that no checkpoint covers. */
  #nextIndex: LogIndex = 0;

  /** @param appliedIndex the last command that this node has applied */
  read(entries: readonly Entry[], appliedIndex: LogIndex): void {
    for (const { kind, data } of entries) {
      if (kind !== "command" || !isCheckpoint(data)) continue;
      const { firstIndex, checksums, hashIndex } = readReplicaEntry(data) as Checkpoint;
      const endIndex = firstIndex + checksums.length;
      // If two leaders' checkpoints overlap, the first one counts.
      const startIndex = Math.max(firstIndex, this.#nextIndex, appliedIndex + 1);
      for (let index = startIndex; index < endIndex; index += 1) {
        const checksum = checksums[index - firstIndex];
        if (checksum === REJECTED_CHECKSUM || checksum === WRAPPED_REJECTED_CHECKSUM)
          this.#rejected.set(index, checksum);
      }
      this.#nextIndex = Math.max(this.#nextIndex, endIndex);
      this.hashIndex = Math.max(this.hashIndex, hashIndex);
    }
  }

  /** @param clusterVersion the version of a command, which is irrelevant for a switch */
  wasRejected(index: LogIndex, clusterVersion?: number): boolean {
    if (this.#rejected.size === 0) return false;
    const checksum = this.#rejected.get(index);
    // A wrapper repeats its rejections by itself, except those of version 4 for `node:crypto`.
    return checksum === WRAPPED_REJECTED_CHECKSUM
      ? clusterVersion === CLUSTER_VERSION.deterministicGlobals
      : checksum !== undefined;
  }

  forgetThrough(lastIndex: LogIndex): void {
    for (const index of this.#rejected.keys()) {
      if (index > lastIndex) break;
      this.#rejected.delete(index);
    }
  }
}
