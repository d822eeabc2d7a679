/**
 * Cluster version 4 rejected a command that depended on `node:crypto`. A replay learns of such a
 * rejection only from a checkpoint. Without one, it applies the command, and each node stores other
 * random values. None of these states is better than another, so the nodes adopt one unasked. They
 * report a dispute, because a wrapped definition may have told its client that the command failed.
 */
import { CLUSTER_VERSION, type LogIndex } from "@raftarium/node";
import {
  CHANGED_CHECKSUM,
  REJECTED_CHECKSUM,
  WRAPPED_CHANGED_CHECKSUM,
  WRAPPED_REJECTED_CHECKSUM,
} from "../values/checksums.ts";

export class UnconfirmedCommands {
  /** The last command of cluster version 4 that has changed a definition's state, or 0. */
  #lastIndex: LogIndex = 0;

  record(index: LogIndex, clusterVersion: number, checksum: number): void {
    if (clusterVersion !== CLUSTER_VERSION.deterministicGlobals) return;
    if (checksum === CHANGED_CHECKSUM || checksum === WRAPPED_CHANGED_CHECKSUM)
      this.#lastIndex = index;
  }

  /** Returns true if a checkpoint has arrived too late to prevent the changes of a rejected command. */
  missesRejection(
    {
      firstIndex,
      checksums,
    }: { readonly firstIndex: LogIndex; readonly checksums: readonly number[] },
    own: { slice(firstIndex: LogIndex, count: number): number[] },
  ): boolean {
    const count = Math.min(checksums.length, this.#lastIndex + 1 - firstIndex);
    const isMissed = (checksum: number, at: number): boolean =>
      (checksum === CHANGED_CHECKSUM && checksums[at] === REJECTED_CHECKSUM) ||
      (checksum === WRAPPED_CHANGED_CHECKSUM && checksums[at] === WRAPPED_REJECTED_CHECKSUM);
    return count > 0 && own.slice(firstIndex, count).some(isMissed);
  }

  /** Returns true if such a command is among the unverified changes, which begin at `tiedIndex`. */
  mayExplainTie(tiedIndex: LogIndex): boolean {
    return tiedIndex > 0 && tiedIndex <= this.#lastIndex;
  }
}
