/**
 * Tells the node when it may save a snapshot, and when it must apply nothing. A snapshot waits until
 * its state has been compared. A repair pauses the node, and then asks for a snapshot of the new state.
 */
import type { SnapshotGate } from "@raftarium/node";
import type { Entry, LogIndex } from "@raftarium/raft";
import { assert } from "@raftarium/raft/assert";
import { SnapshotWaiters } from "./comparison/snapshot-waiters.ts";
import type { Compared } from "./comparison/verifier.ts";

interface Replica extends Compared {
  readonly isEmpty: boolean;
  readonly isAtRest: boolean;
}

export class ReplicaGate implements SnapshotGate {
  readonly waiters: SnapshotWaiters;
  /** The index of the state that the last repair gave this node, or 0. */
  repairedIndex: LogIndex = 0;
  /** True while a repair keeps the node from applying entries. */
  isPaused = false;

  readonly #replica: Replica;
  /** The stage of the snapshot that makes a repair durable. */
  #repairSnapshot: "none" | "needed" | "requested" = "none";
  #onResume: (() => void) | null = null;

  constructor(replica: Replica) {
    this.#replica = replica;
    this.waiters = new SnapshotWaiters(replica);
  }

  appended(entries: readonly Entry[]): void {
    this.#replica.verifier.logged.read(entries, this.#replica.state.commandIndex);
  }

  maySnapshot(index: LogIndex): boolean {
    const { health, verifier, isEmpty } = this.#replica;
    // An empty state belongs to no version yet.
    if (isEmpty || this.isPaused || health.needsRepair) return false;
    const { isCheckingRestored, storedIndex } = verifier;
    return !health.isQuarantined && !isCheckingRestored && index >= storedIndex;
  }

  whenSettled(index: LogIndex, done: (agrees: boolean) => void, isSpaceLow = false): void {
    if (index < this.repairedIndex) return done(false);
    // Too few voters may be healthy to confirm a repaired state, until the others are repaired too.
    const isTrusted = this.#repairSnapshot !== "none";
    this.#repairSnapshot = "none";
    // On a full disk, the checkpoint may not fit. A later hash still finds a wrong state.
    if (isSpaceLow) done(!this.#replica.health.isQuarantined);
    else if (isTrusted) this.waiters.whenLoggedHashCompared(this.repairedIndex, done);
    else this.waiters.whenCompared(index, done);
  }

  /** Records that a repair has installed the state at `index`, which a snapshot must make durable. */
  recordRepair(index: LogIndex): void {
    [this.repairedIndex, this.#repairSnapshot] = [index, "needed"];
  }

  /** Forgets the last repair, because a snapshot has replaced its state. */
  forgetRepair(): void {
    [this.repairedIndex, this.#repairSnapshot] = [0, "none"];
  }

  /** Returns true once after each repair, when the node can save the new state. */
  takeSnapshotRequest(appliedIndex: LogIndex): boolean {
    const isDue = this.#repairSnapshot === "needed" && appliedIndex >= this.repairedIndex;
    if (isDue) this.#repairSnapshot = "requested";
    return isDue;
  }

  holds(resume: () => void): boolean {
    if (this.isPaused) this.#onResume = resume;
    return this.isPaused;
  }

  /** Must be called only while the replica is at rest. */
  pause(): void {
    assert(this.#replica.isAtRest, "a repair must not interrupt an entry or a restore");
    this.isPaused = true;
  }

  resume(): void {
    const onResume = this.#onResume;
    [this.isPaused, this.#onResume] = [false, null];
    onResume?.();
  }
}
