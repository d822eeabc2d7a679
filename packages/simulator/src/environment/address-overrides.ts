/** Tracks, across restarts, which addresses in a node's configuration file override its log. */
import { addressOverridesOf } from "@raftarium/raft";
import type { Addresses, RaftStatus, RecoveredState } from "@raftarium/raft";

export class AddressOverrides {
  /** The addresses in the configuration file when it was last read. */
  #file: Addresses = {};
  /** Members whose address in the file has since been confirmed by the log. */
  #settled: readonly number[] = [];

  read(file: Addresses, recovered: RecoveredState): Addresses {
    if (file !== this.#file) this.#settled = [];
    this.#file = file;
    const { namedAddresses, settled } = addressOverridesOf(file, recovered, this.#settled);
    this.#settled = settled;
    return namedAddresses;
  }

  /** Records, when the process exits, which addresses the log has confirmed. */
  onExit({ namedAddresses = {} }: Pick<RaftStatus, "namedAddresses">): void {
    const ids = Object.keys(this.#file).map(Number);
    this.#settled = ids.filter((id) => namedAddresses[id] !== this.#file[id]);
  }
}
