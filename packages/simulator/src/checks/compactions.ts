/**
 * A model of which revisions the key-value machines have compacted, derived from the committed log.
 */
import { encodeCommand } from "@raftarium/kv";
import { loggedCommand } from "@raftarium/node";
import { fingerprintOf } from "../base/trace.ts";

export function compactionOf(revision: number): Uint8Array {
  return loggedCommand(encodeCommand({ kind: "compact", revision }), null);
}

export class Compactions {
  /** Every compaction that could have been requested so far, by its fingerprint. */
  readonly #revisions = new Map<number, number>();
  #known = 0;
  readonly #done = [{ index: 0, revision: -1 }];

  /** The next committed command that is not a client's own; `newest`: the revision by then. */
  take(index: number, fingerprint: number, newest: number): void {
    for (; this.#known < newest; this.#known += 1) {
      this.#revisions.set(fingerprintOf(compactionOf(this.#known + 1)), this.#known + 1);
    }
    const revision = this.#revisions.get(fingerprint) ?? -1;
    if (revision > this.#done.at(-1)!.revision) this.#done.push({ index, revision });
  }

  /** The oldest revision that can be read once everything up to `index` is carried out. */
  oldestAt(index: number): number {
    return this.#done.findLast((one) => one.index <= index)!.revision;
  }
}
