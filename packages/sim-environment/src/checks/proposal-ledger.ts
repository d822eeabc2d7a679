/** Records where each command was appended, to decide whether it can still be committed. */
import type { InvariantChecker } from "@raftarium/checker";

export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

export class ProposalLedger {
  readonly #checker: InvariantChecker;
  readonly #commands = new Map<number, Uint8Array>();
  readonly #positions = new Map<number, LogPosition[]>();
  /** The fingerprints of the commands that must take effect at most once without a session. */
  readonly #unrepeatable = new Set<number>();

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  /** Records that a command must not be proposed again while an earlier entry can be committed. */
  forbidRepetition(fingerprint: number): void {
    this.#unrepeatable.add(fingerprint);
  }

  /**
   * Records that a command was appended. If the command must not be repeated and an earlier entry
   * with it is committed or can still be committed, returns that entry's position.
   */
  appended(fingerprint: number, command: Uint8Array, at: LogPosition): LogPosition | undefined {
    const repeated = this.#unrepeatable.has(fingerprint) ? this.liveEntry(fingerprint) : undefined;
    this.#commands.set(fingerprint, command);
    this.#positions.set(fingerprint, [...(this.#positions.get(fingerprint) ?? []), at]);
    return repeated;
  }

  commandOf(fingerprint: number): Uint8Array | undefined {
    return this.#commands.get(fingerprint);
  }

  /** Returns an entry with the command that is committed or can still be committed. */
  liveEntry(fingerprint: number): LogPosition | undefined {
    return this.#positions.get(fingerprint)?.find((position) => this.isLive(position));
  }

  /**
   * Returns true if the entry is committed or can still be committed. An entry is permanently lost
   * once a different entry is committed at its index, or an entry of a later term before its index.
   */
  isLive({ index, term }: LogPosition): boolean {
    const checker = this.#checker;
    if (index <= checker.commitIndex) return checker.committedTerm(index) === term;
    return checker.committedTerm(checker.commitIndex) <= term;
  }
}
