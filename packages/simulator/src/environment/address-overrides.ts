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
  /** Members whose address in the configuration file is a hint that the log has not confirmed. */
  #hinted: readonly number[] = [];

  read(
    file: Addresses,
    recovered: RecoveredState,
  ): Pick<RaftOptions, "namedAddresses" | "addressHints"> {
    if (file !== this.#file) [this.#settled, this.#hinted] = [[], []];
    this.#file = file;
    const { settled, ...overrides } = addressOverridesOf(
      file,
      recovered,
      this.#settled,
      this.#hinted,
    );
    this.#settled = settled;
    this.#hinted = Object.keys(overrides.addressHints).map(Number);
    return overrides;
  }

  /**
   * Called when the process exits. Records which addresses in the configuration file have been
   * confirmed by the Raft log.
   */
  onExit({ namedAddresses = {}, addressHints = {} }: RaftStatus): void {
    const isPending = (id: number): boolean =>
      namedAddresses[id] === this.#file[id] || id in addressHints;
    const ids = Object.keys(this.#file).map(Number);
    this.#settled = ids.filter((id) => this.#settled.includes(id) || !isPending(id));
    this.#hinted = this.#hinted.filter(isPending);
  }
}
