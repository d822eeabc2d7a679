/** The input types of the invariant checker. */

export interface EntryFact {
  readonly index: number;
  readonly term: number;
  readonly isCommand: boolean;
  /** A hash of the entry's content. */
  readonly fingerprint: number;
  /** A second hash that only some nodes report. It is compared if both entries have one. */
  readonly checksum?: number | undefined;
}

export interface StartFact {
  readonly term: number;
  readonly votedFor: number | null;
  readonly snapshotIndex: number;
  readonly snapshotTerm: number;
  /**
   * Contiguous log entries. Any entries between the snapshot and the first of these are unknown.
   */
  readonly entries: readonly EntryFact[];
}

export interface InvariantOptions {
  /** The voters to assume until a configuration is reported. */
  readonly voters: readonly number[];
  /** False if durability is not reported, which disables the checks that depend on it. */
  readonly durability: boolean;
}
