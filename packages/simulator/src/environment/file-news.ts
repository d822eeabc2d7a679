/** What a node keeps beside its log of its file: which of the addresses there are news. */
import { newsOf } from "@raftarium/raft";
import type { Addresses, RaftStatus, RecoveredState } from "@raftarium/raft";

export class FileNews {
  /** As it was read last. */
  #file: Addresses = {};
  /** Members of whom the log has said the same since. */
  #settled: readonly number[] = [];

  read(file: Addresses, recovered: RecoveredState): Addresses {
    if (file !== this.#file) this.#settled = [];
    this.#file = file;
    const { namedAddresses, settled } = newsOf(file, recovered, this.#settled);
    this.#settled = settled;
    return namedAddresses;
  }

  /** The process ends: so much its log had by then. */
  left({ namedAddresses = {} }: Pick<RaftStatus, "namedAddresses">): void {
    const ids = Object.keys(this.#file).map(Number);
    this.#settled = ids.filter((id) => namedAddresses[id] !== this.#file[id]);
  }
}
