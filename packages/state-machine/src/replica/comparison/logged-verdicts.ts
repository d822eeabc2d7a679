/** The contents of the checkpoints that are in the log, and that may not be applied yet. */
import type { Entry, LogIndex } from "@raftarium/raft";
import { REJECTED_CHECKSUM } from "../../values/checksums.ts";
import { isCheckpoint, readReplicaEntry, type Checkpoint } from "../base/entries.ts";

export class LoggedVerdicts {
  /** The index of the last state whose hash a checkpoint confirms, or 0. */
  hashIndex: LogIndex = 0;
  /** The entries that a majority has rejected, in ascending order. */
  readonly #rejected = new Set<LogIndex>();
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
        if (checksums[index - firstIndex] === REJECTED_CHECKSUM) this.#rejected.add(index);
      }
      this.#nextIndex = Math.max(this.#nextIndex, endIndex);
      this.hashIndex = Math.max(this.hashIndex, hashIndex);
    }
  }

  wasRejected(index: LogIndex): boolean {
    return this.#rejected.size > 0 && this.#rejected.has(index);
  }

  forgetThrough(lastIndex: LogIndex): void {
    for (const index of this.#rejected) {
      if (index > lastIndex) break;
      this.#rejected.delete(index);
    }
  }
}
