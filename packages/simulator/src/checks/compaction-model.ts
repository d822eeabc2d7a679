/** A reference model of MVCC compaction, derived from the committed log. */
import { encodeCommand } from "@raftarium/kv";
import { loggedCommand } from "@raftarium/node";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";

export function encodeCompaction(revision: number): Uint8Array {
  return loggedCommand(encodeCommand({ kind: "compact", revision }), null);
}

export class CompactionModel {
  /** Maps the fingerprint of every possible compaction command so far to its revision. */
  readonly #revisions = new Map<number, number>();
  #known = 0;
  readonly #done = [{ index: 0, revision: -1 }];

  /**
   * Applies a committed command that is not part of the workload, such as a compaction. `newest` is
   * the store's current revision.
   */
  apply(index: number, fingerprint: number, newest: number): void {
    for (; this.#known < newest; this.#known += 1) {
      this.#revisions.set(fingerprintOf(encodeCompaction(this.#known + 1)), this.#known + 1);
    }
    const revision = this.#revisions.get(fingerprint) ?? -1;
    if (revision > this.#done.at(-1)!.revision) this.#done.push({ index, revision });
  }

  /** Returns the oldest readable revision after the log is applied through `index`. */
  oldestAt(index: number): number {
    return this.#done.findLast((one) => one.index <= index)!.revision;
  }
}
