/**
 * Tracks, across restarts, which addresses in a node's configuration file override the addresses in
 * its Raft log.
 */
import { addressOverridesOf, settleAddresses } from "@raftarium/raft";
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
  onExit(status: RaftStatus): void {
    const before = { settled: this.#settled, hinted: this.#hinted };
    ({ settled: this.#settled, hinted: this.#hinted } = settleAddresses(
      this.#file,
      before,
      status,
    ));
  }
}
