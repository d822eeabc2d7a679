/**
 * Compares one replica with the checkpoints in the log, which record what a majority of the voters
 * has computed: the hash of the state at one index, and the outcome of each entry. It writes its
 * findings to `Health`. docs/internals/safety.md lists the guarantees.
 */
import type { LogIndex } from "@raftarium/raft";
import { assert } from "@raftarium/raft/assert";
import type { StateMachine, Steps } from "@raftarium/node";
import { rulesFor } from "../../rules.ts";
import type { Checkpoint } from "../base/entries.ts";
import type { ReplicaState } from "../base/snapshot-header.ts";
import type { Health } from "./health.ts";
import { LoggedVerdicts } from "./logged-verdicts.ts";
import { OwnHash } from "./own-hash.ts";
import { PendingChecksums } from "./pending-checksums.ts";

export interface VerifierHost {
  readonly machine: Pick<StateMachine, "stateHash">;
  readonly state: ReplicaState;
  readonly health: Health;
  readonly monotonicMs: () => number;
  /** A hash needs further calls of `own.step`. */
  readonly onHashStarted: () => void;
  /** A majority agrees with this node's results through `index`. */
  readonly onConfirmed: (index: LogIndex) => void;
}

/** The members of a replica that describe its comparison. */
export interface Compared {
  readonly state: ReplicaState;
  readonly health: Health;
  readonly verifier: Verifier;
}

/** Each index of this class is 0 while there is no such entry. */
export class Verifier {
  /** The last switch, restore or source entry, at which this node's state did not come from commands. */
  baseIndex: LogIndex = 0;
  /** The index that a state on disk or from a repair already reflects. */
  storedIndex: LogIndex = 0;
  /** The last change of the state. Only a hash from this index on covers the state. */
  changeIndex: LogIndex = 0;
  /** The first change that no hash has confirmed. */
  unverifiedIndex: LogIndex = 0;
  /** The last index at which this node's hash was compared, whatever the result. */
  comparedIndex: LogIndex = 0;
  pending = new PendingChecksums();
  readonly logged = new LoggedVerdicts();
  readonly own: OwnHash;
  /** The first change after the state of this node's latest hash. */
  #unhashedIndex: LogIndex = 0;
  readonly #host: VerifierHost;

  constructor(host: VerifierHost) {
    const { machine, health, monotonicMs } = host;
    this.#host = host;
    this.own = new OwnHash(machine, monotonicMs, (index, isIntact) => {
      // If the snapshot itself is wrong, the entry that showed it follows in the log.
      if (!isIntact) health.markDiverged(index, index);
      else if (health.coversDetection(index)) health.markRepaired();
    });
  }

  /**
   * True if a majority that includes this node has confirmed its state since `baseIndex`. Only then do
   * the paths in its effects mean the same objects on the other replicas.
   */
  get isBaseConfirmed(): boolean {
    const { divergedIndex, verifiedIndex } = this.#host.health;
    const isAgreed = divergedIndex === null && this.#host.state.tiedIndex === 0;
    return isAgreed && verifiedIndex > 0 && verifiedIndex >= this.baseIndex;
  }

  get canHash(): boolean {
    const { state, machine } = this.#host;
    return rulesFor(state).comparesStates && typeof machine.stateHash === "function";
  }

  get needsHash(): boolean {
    return this.canHash && this.own.index < this.changeIndex;
  }

  get isCheckingRestored(): boolean {
    return this.own.kind === "checking-restore";
  }

  recordChange(index: LogIndex): void {
    this.changeIndex = Math.max(this.changeIndex, index);
    this.unverifiedIndex ||= index;
    this.#unhashedIndex ||= index;
  }

  /** Begins the comparison of the state at `index`, which is the entry that is being applied. */
  startComparison(index: LogIndex): void {
    this.#host.state.hashIndex = index;
    this.#startHash(index);
  }

  /**
   * Checks that `restore` has rebuilt the state that the snapshot's writer had.
   *
   * @param isReplaced true if the state comes from another member. A divergence ends once it is checked.
   */
  checkRestored(index: LogIndex, storedHash: number, isReplaced: boolean): void {
    if (storedHash !== 0 && this.canHash) this.#startHash(index, storedHash);
    else if (isReplaced) this.#host.health.markRepaired();
  }

  *finishHash(): Steps<void> {
    while (this.own.step()) yield;
  }

  *applyCheckpoint(checkpoint: Checkpoint, index: LogIndex): Steps<void> {
    const { state } = this.#host;
    const { hashIndex } = checkpoint;
    const confirmsHash = hashIndex > 0 && hashIndex === state.hashIndex;
    if (confirmsHash) {
      // A node that has restored a later snapshot of the same state can still compare it.
      if (this.own.index !== hashIndex && state.commandIndex < hashIndex)
        this.#startHash(hashIndex);
      yield* this.finishHash();
      state.hashIndex = 0;
    }
    this.#compareOutcomes(checkpoint, index);
    if (confirmsHash && this.own.index === hashIndex) this.#compareHash(checkpoint.hash, index);
    state.tiedIndex = checkpoint.tiedIndex;
    if (checkpoint.startsHash) this.startComparison(index);
  }

  /** Forgets what this node has computed through `index`, because another state applies from there. */
  reset(index: LogIndex): void {
    this.own.abort();
    this.pending = new PendingChecksums();
    [this.changeIndex, this.baseIndex, this.unverifiedIndex] = [index, index, 0];
    this.#host.health.verifiedIndex = 0;
  }

  #startHash(index: LogIndex, restoredHash = 0): void {
    this.own.abort();
    if (!this.canHash || index < this.storedIndex) return;
    // A node that replays or catches up compares only the last hash in its log.
    if (restoredHash === 0 && index < this.logged.hashIndex) return;
    this.#unhashedIndex = 0;
    this.own.start(index, restoredHash);
    if (this.own.step()) this.#host.onHashStarted();
  }

  #compareOutcomes(checkpoint: Checkpoint, index: LogIndex): void {
    const { health, onConfirmed } = this.#host;
    const lastIndex = checkpoint.firstIndex + checkpoint.checksums.length - 1;
    const differingIndex = this.pending.settle(checkpoint);
    this.logged.forgetThrough(lastIndex);
    if (differingIndex > 0) {
      const unverifiedIndex = (this.canHash && this.unverifiedIndex) || differingIndex;
      health.markDiverged(Math.min(differingIndex, unverifiedIndex), index);
      // The next hash shows whether the states differ too.
      this.recordChange(index);
    } else if (!this.canHash && health.divergedIndex === null) onConfirmed(lastIndex);
  }

  #compareHash(confirmedHash: number, index: LogIndex): void {
    const { own } = this;
    const { health, onConfirmed } = this.#host;
    assert(own.kind === "complete", "only a complete hash can be compared");
    this.comparedIndex = own.index;
    if (own.hash !== confirmedHash)
      return health.markDiverged(Math.min(this.unverifiedIndex || own.index, own.index), index);
    if (!health.coversDetection(own.index)) return;
    health.verifiedIndex = own.index;
    this.unverifiedIndex = this.#unhashedIndex;
    onConfirmed(own.index);
    health.markRepaired();
  }
}
