/**
 * Compares one replica with the checkpoints in the log, which record what a majority of the voters
 * has computed: the hash of the state at one index, and the outcome of each entry.
 * docs/internals/safety.md lists the guarantees.
 */
import type { Entry, LogIndex } from "@raftarium/raft";
import { assert } from "@raftarium/raft/assert";
import type { StateMachine, Steps } from "@raftarium/node";
import { rulesFor } from "../../rules.ts";
import { PendingChecksums } from "../../values/checksums.ts";
import type { Checkpoint, IndexRange } from "../base/entries.ts";
import { isCovered, overlaps, spanOf } from "./index-ranges.ts";
import { LoggedVerdicts } from "./logged-verdicts.ts";
import { OwnHash } from "./own-hash.ts";
import { DISPUTES_MAX, type ReplicaState } from "../base/snapshot-header.ts";

export interface VerifierListener {
  onDiverged?(index: LogIndex): void;
  /** The node had diverged, and has the cluster's state again. */
  onRepaired?(): void;
  onDisputed?(range: IndexRange): void;
  /** A hash needs further calls of `own.step`. */
  onHashStarted?(): void;
}

interface Waiter {
  /** The indexes through which the outcomes and the state must have been compared. */
  readonly index: LogIndex;
  readonly stateIndex: LogIndex;
  readonly done: (agrees: boolean) => void;
}

/** This node's standing with the majority. */
type Health =
  /** No comparison has shown a difference, or a later one has shown that it has ended. */
  | { readonly kind: "agreeing" }
  | {
      readonly kind: "diverged";
      /** The first index at which this node may differ. */
      readonly firstIndex: LogIndex;
      /** The last entry that showed the difference. Only the hash of a later state can end it. */
      readonly detectedIndex: LogIndex;
    };

const AGREEING: Health = { kind: "agreeing" };

/** How far hashes cover this node's changes. Each field is 0 while there is no such index. */
interface Coverage {
  /** The last change of the state. Only a hash from this index on covers the state. */
  changeIndex: LogIndex;
  /** The first change after the state of this node's latest hash. */
  unhashedIndex: LogIndex;
  /** The first change after `verifiedIndex`. */
  unverifiedIndex: LogIndex;
  /** The last index at which this node's hash was compared, whatever the result. */
  comparedIndex: LogIndex;
}

export class Verifier {
  /** If false, a node that has diverged continues as if it had not. */
  stopsOnDivergence = true;
  stopsOnTie = false;
  /** The last index at which this process had the state that a majority confirmed, or 0. */
  verifiedIndex: LogIndex = 0;
  /** The index of the last switch, restore or source entry, at which this node's state did not come from commands. */
  baseIndex: LogIndex = 0;
  /** The index that a state on disk or from a repair already reflects, or 0. */
  storedIndex: LogIndex = 0;
  pending = new PendingChecksums();
  readonly own: OwnHash;
  /** Commands that this node acknowledged with a diverged state that has been replaced since. */
  #replaced: IndexRange | null = null;

  readonly #machine: Pick<StateMachine, "stateHash">;
  readonly #state: ReplicaState;
  readonly #listeners: Iterable<VerifierListener>;
  #health: Health = AGREEING;
  readonly #coverage: Coverage = {
    changeIndex: 0,
    unhashedIndex: 0,
    unverifiedIndex: 0,
    comparedIndex: 0,
  };
  readonly #acknowledged = { firstIndex: 0, lastIndex: 0 };
  #waiters: Waiter[] = [];
  readonly #logged = new LoggedVerdicts();

  constructor(
    machine: Pick<StateMachine, "stateHash">,
    state: ReplicaState,
    listeners: Iterable<VerifierListener>,
    monotonicMs: () => number,
  ) {
    this.#machine = machine;
    this.#state = state;
    this.#listeners = listeners;
    this.own = new OwnHash(machine, monotonicMs, (index, isIntact) => {
      // If the snapshot itself is wrong, the entry that showed it follows in the log.
      if (!isIntact) this.markDiverged(index, index);
      else if (this.#coversDetection(index)) this.markRepaired();
    });
  }

  /** The first index at which this node may differ from the majority, or null unless it differs. */
  get divergedIndex(): LogIndex | null {
    return this.#health.kind === "diverged" ? this.#health.firstIndex : null;
  }

  /** True if this node must serve neither queries nor proposals. */
  get isQuarantined(): boolean {
    return this.divergedIndex !== null && this.stopsOnDivergence;
  }

  /** True if this node must serve neither proposals nor linearizable queries until a tie ends. */
  get isStoppedByTie(): boolean {
    return this.#state.tiedIndex > 0 && this.stopsOnTie;
  }

  /** True if this node refuses requests, because it knows that no majority shares its state. */
  get lacksMajority(): boolean {
    return this.isQuarantined || this.isStoppedByTie;
  }

  /**
   * True if a majority that includes this node has confirmed its state since `baseIndex`. Only then do
   * the paths in its effects mean the same objects on the other replicas.
   */
  get isBaseConfirmed(): boolean {
    const isAgreed = this.divergedIndex === null && this.#state.tiedIndex === 0;
    return isAgreed && this.verifiedIndex > 0 && this.verifiedIndex >= this.baseIndex;
  }

  get canHash(): boolean {
    return rulesFor(this.#state).comparesStates && typeof this.#machine.stateHash === "function";
  }

  get needsHash(): boolean {
    return this.canHash && this.own.index < this.#coverage.changeIndex;
  }

  /** The first change that no hash has confirmed, or 0. */
  get unverifiedIndex(): LogIndex {
    return this.#coverage.unverifiedIndex;
  }

  /** The commands that this node has acknowledged as the leader, and that are not verified yet. */
  get acknowledged(): IndexRange | null {
    return this.isUnverifiable ? this.#replaced : this.acknowledgedSinceRestore;
  }

  /** The unverified commands of the current state. `acknowledged` omits them while `isUnverifiable`. */
  get acknowledgedSinceRestore(): IndexRange | null {
    return this.#acknowledged.firstIndex === 0 ? null : { ...this.#acknowledged };
  }

  /** True until the log disputes the commands whose state was replaced. `acknowledged` names them. */
  get isUnverifiable(): boolean {
    return this.#replaced !== null && !isCovered(this.#replaced, this.#state.disputes);
  }

  /** True if a snapshot waits for the outcomes of entries. */
  get hasOutcomeWaiters(): boolean {
    return this.#waiters.some(({ index }) => index >= this.pending.firstIndex);
  }

  /** Reads the checkpoints among entries that were recovered or appended. */
  readAhead(entries: readonly Entry[]): void {
    this.#logged.read(entries, this.#state.commandIndex);
  }

  /** Returns true if the log records that the cluster rejected an entry that is not applied yet. */
  wasRejected(index: LogIndex): boolean {
    return this.#logged.wasRejected(index);
  }

  /** Returns true if `range` overlaps this node's unverified commands, even those of a replaced state. */
  hasAcknowledged(range: IndexRange): boolean {
    return [this.#replaced, this.acknowledgedSinceRestore].some(
      (own) => own !== null && overlaps(own, range),
    );
  }

  recordChange(index: LogIndex): void {
    this.#coverage.changeIndex = Math.max(this.#coverage.changeIndex, index);
    this.#coverage.unverifiedIndex ||= index;
    this.#coverage.unhashedIndex ||= index;
  }

  recordAcknowledgment(index: LogIndex): void {
    let firstIndex = index;
    if (index !== this.#state.commandIndex) {
      // The response to a duplicate is the cached result of any earlier command.
      this.recordChange(index);
      firstIndex = Math.min(
        index,
        this.canHash ? this.#coverage.unverifiedIndex : this.pending.firstIndex,
      );
    }
    this.#acknowledged.firstIndex = Math.min(this.#acknowledged.firstIndex || index, firstIndex);
    this.#acknowledged.lastIndex = index;
  }

  /**
   * Records that no hash can confirm the unverified commands any more, because the state was replaced.
   * They are disputed only if that state had diverged, because any deposed leader may need a snapshot.
   */
  abandonAcknowledged(): void {
    if (!this.canHash || this.#acknowledged.firstIndex === 0) return;
    if (this.divergedIndex !== null)
      this.#replaced = spanOf([this.acknowledged!, this.#acknowledged]);
    Object.assign(this.#acknowledged, { firstIndex: 0, lastIndex: 0 });
  }

  recordDispute(range: IndexRange): void {
    const { disputes } = this.#state;
    const joined = spanOf([range, ...disputes.filter((other) => overlaps(other, range))]);
    const all = [...disputes.filter((other) => !overlaps(other, range)), joined];
    all.sort((left, right) => left.firstIndex - right.firstIndex);
    if (all.length > DISPUTES_MAX) all.splice(0, 2, spanOf(all.slice(0, 2)));
    this.#state.disputes = all;
    for (const listener of this.#listeners) listener.onDisputed?.(joined);
  }

  /** Begins the comparison of the state at `index`, which is the entry that is being applied. */
  startComparison(index: LogIndex): void {
    this.#state.hashIndex = index;
    this.#startHash(index);
  }

  /**
   * Checks that `restore` has rebuilt the state that the snapshot's writer had.
   *
   * @param isReplaced true if the state comes from another member. A divergence ends once it is checked.
   */
  checkRestored(index: LogIndex, storedHash: number, isReplaced: boolean): void {
    if (storedHash !== 0 && this.canHash) this.#startHash(index, storedHash);
    else if (isReplaced) this.markRepaired();
  }

  *finishHash(): Steps<void> {
    while (this.own.step()) yield;
  }

  get isCheckingRestored(): boolean {
    return this.own.kind === "checking-restore";
  }

  *applyCheckpoint(checkpoint: Checkpoint, index: LogIndex): Steps<void> {
    const state = this.#state;
    const { hashIndex, tiedIndex, disputed } = checkpoint;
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
    state.tiedIndex = tiedIndex;
    if (disputed !== null) this.recordDispute(disputed);
    if (checkpoint.startsHash) this.startComparison(index);
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) this.#wait(waiter);
  }

  /** Calls `done` once checkpoints cover the outcomes and the state at `index`, or with false if this node differs. */
  whenCompared(index: LogIndex, done: (agrees: boolean) => void): void {
    // A node that continues despite a divergence may agree with the majority by now.
    if (this.divergedIndex !== null) this.recordChange(index);
    this.#wait({
      index,
      stateIndex: this.canHash ? Math.min(index, this.#coverage.changeIndex) : 0,
      done,
    });
  }

  /**
   * Calls `done` once the log's last confirmed hash is compared, or at once if none follows `index`.
   * A replay skips the earlier hashes, so the state may differ unnoticed until then.
   */
  whenLoggedHashCompared(index: LogIndex, done: (agrees: boolean) => void): void {
    const { hashIndex } = this.#logged;
    this.#wait({ index: 0, stateIndex: this.canHash && hashIndex > index ? hashIndex : 0, done });
  }

  markDiverged(firstIndex: LogIndex, detectedIndex: LogIndex): void {
    const known = this.divergedIndex;
    this.#health = { kind: "diverged", firstIndex: known ?? firstIndex, detectedIndex };
    if (known !== null) return;
    for (const listener of this.#listeners) listener.onDiverged?.(firstIndex);
  }

  markRepaired(): void {
    if (this.divergedIndex === null) return;
    this.#health = AGREEING;
    for (const listener of this.#listeners) listener.onRepaired?.();
  }

  /** Forgets what this node has computed through `index`, because another state applies from there. */
  reset(index: LogIndex): void {
    this.own.abort();
    this.pending = new PendingChecksums();
    this.#coverage.changeIndex = index;
    this.baseIndex = index;
    this.#coverage.unverifiedIndex = 0;
    this.verifiedIndex = 0;
    for (const { done } of this.#waiters.splice(0)) done(false);
  }

  #wait(waiter: Waiter): void {
    const ignoresTie = this.#state.tiedIndex > 0 && !this.stopsOnDivergence;
    const isCompared = waiter.stateIndex <= this.#coverage.comparedIndex || ignoresTie;
    const isReady = isCompared && waiter.index < this.pending.firstIndex;
    if (this.isQuarantined || isReady) waiter.done(!this.isQuarantined);
    else this.#waiters.push(waiter);
  }

  #startHash(index: LogIndex, restoredHash = 0): void {
    this.own.abort();
    if (!this.canHash || index < this.storedIndex) return;
    // A node that replays or catches up compares only the last hash in its log.
    if (restoredHash === 0 && index < this.#logged.hashIndex) return;
    this.#coverage.unhashedIndex = 0;
    this.own.start(index, restoredHash);
    if (this.own.step()) for (const listener of this.#listeners) listener.onHashStarted?.();
  }

  #compareOutcomes(checkpoint: Checkpoint, index: LogIndex): void {
    const lastIndex = checkpoint.firstIndex + checkpoint.checksums.length - 1;
    const differingIndex = this.pending.settle(checkpoint);
    this.#logged.forgetThrough(lastIndex);
    if (differingIndex > 0) {
      const unverifiedIndex = (this.canHash && this.#coverage.unverifiedIndex) || differingIndex;
      this.markDiverged(Math.min(differingIndex, unverifiedIndex), index);
      // The next hash shows whether the states differ too.
      this.recordChange(index);
    } else if (!this.canHash && this.divergedIndex === null) this.#confirmAcknowledged(lastIndex);
  }

  #compareHash(confirmedHash: number, index: LogIndex): void {
    const { own } = this;
    assert(own.kind === "complete", "only a complete hash can be compared");
    this.#coverage.comparedIndex = own.index;
    if (own.hash !== confirmedHash) {
      return this.markDiverged(
        Math.min(this.#coverage.unverifiedIndex || own.index, own.index),
        index,
      );
    }
    if (!this.#coversDetection(own.index)) return;
    this.verifiedIndex = own.index;
    this.#coverage.unverifiedIndex = this.#coverage.unhashedIndex;
    this.#confirmAcknowledged(own.index);
    this.markRepaired();
  }

  /** Returns true if the state at `index` includes everything that has shown a difference. */
  #coversDetection(index: LogIndex): boolean {
    return this.#health.kind === "agreeing" || this.#health.detectedIndex <= index;
  }

  #confirmAcknowledged(index: LogIndex): void {
    const range = this.#acknowledged;
    range.firstIndex = range.lastIndex > index ? Math.max(range.firstIndex, index + 1) : 0;
  }
}
