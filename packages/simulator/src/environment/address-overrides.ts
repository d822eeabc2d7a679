/**
 * Tracks, across restarts, which addresses in a node's configuration file override the addresses in
 * its Raft log.
 */
import { addressOverridesOf } from "@raftarium/raft";
import type { Addresses, RaftOptions, RaftStatus, RecoveredState } from "@raftarium/raft";

export class AddressOverrides {
  /** The addresses in the configuration file when it was last read. */
  #file: Addresses = {};
  /**
   * Members whose address in the configuration file has been confirmed by the Raft log since the
   * file was read.
   */
  #settled: readonly number[] = [];

  read(
    file: Addresses,
    recovered: RecoveredState,
  ): Pick<RaftOptions, "namedAddresses" | "addressHints"> {
    if (file !== this.#file) this.#settled = [];
    this.#file = file;
    const { settled, ...overrides } = addressOverridesOf(file, recovered, this.#settled);
    this.#settled = settled;
    return overrides;
  }

  /**
   * Called when the process exits. Records which addresses in the configuration file have been
   * confirmed by the Raft log.
   */
  onExit({ namedAddresses = {} }: Pick<RaftStatus, "namedAddresses">): void {
    const ids = Object.keys(this.#file).map(Number);
    this.#settled = ids.filter((id) => namedAddresses[id] !== this.#file[id]);
  }
}
