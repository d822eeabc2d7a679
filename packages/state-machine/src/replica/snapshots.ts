/** Writes and restores a replica's snapshots: its header, followed by the sessions and the state. */
import { ByteWriter } from "@raftarium/bytes";
import type { Restore, StateMachine } from "@raftarium/node";
import type { LogIndex } from "@raftarium/raft";
import { requireVersions } from "../machine/versions.ts";
import type { StateMachineVersions, VersionedMachine } from "../machine/versions.ts";
import {
  INITIAL_REPLICA_STATE,
  decodeReplicaHeader,
  snapshotHeaderSize,
  storedHashOf,
  withReplicaHeader,
} from "./base/snapshot-header.ts";
import type { Disputes } from "./comparison/disputes.ts";
import { hashInSteps } from "./comparison/own-hash.ts";
import type { Compared } from "./comparison/verifier.ts";
import type { ReplicaGate } from "./gate.ts";
import type { CommandHistory } from "./history.ts";
import type { ReplicaListener } from "./listener.ts";
import { WriterCheck } from "./writer-check.ts";

interface Replica extends Compared {
  readonly defined: VersionedMachine | null;
  readonly versions: StateMachineVersions;
  readonly listeners: Iterable<ReplicaListener>;
  readonly disputes: Disputes;
  readonly gate: ReplicaGate;
  readonly history: CommandHistory;
  startIndex: LogIndex;
  appliedIndex: LogIndex;
  isEmpty: boolean;
}

type Sessions = Pick<StateMachine, "snapshot" | "restore">;

export class ReplicaSnapshots {
  readonly writerCheck: WriterCheck;
  /** False while the snapshot being restored is older than the state on disk. */
  restoresMachine = true;

  readonly #replica: Replica;
  readonly #machine: StateMachine;
  readonly #sessions: Sessions;
  /** Null unless a restore is in progress. */
  #abortRestore: (() => void) | null = null;

  constructor(replica: Replica, machine: StateMachine, sessions: Sessions) {
    this.#replica = replica;
    this.#machine = machine;
    this.#sessions = sessions;
    this.writerCheck = new WriterCheck(replica.defined !== null);
  }

  get isRestoring(): boolean {
    return this.#abortRestore !== null;
  }

  abortRestore(): void {
    this.#abortRestore?.();
  }

  take(): IterableIterator<Uint8Array> {
    const replica = this.#replica;
    const body = this.#sessions.snapshot();
    if (replica.state.version === 0) return body;
    // The hash guards against the application's own `snapshot` and `restore`.
    const storesHash = replica.defined === null && replica.verifier.canHash;
    return withReplicaHeader(replica.state, storesHash ? hashInSteps(this.#machine) : null, body);
  }

  /** @param isRepair true for the snapshot of another member, which may be ahead of the log */
  restore(index: LogIndex, isRepair: boolean): Restore {
    const replica = this.#replica;
    const { verifier, health, gate } = replica;
    const start = new ByteWriter();
    let state = { ...INITIAL_REPLICA_STATE, commandIndex: index };
    let restoring: Restore | null = null;
    const abort = (): void => {
      this.#abortRestore = null;
      restoring?.abort?.();
    };
    this.#abortRestore = abort;
    return {
      write: (chunk) => {
        if (restoring !== null) return restoring.write(chunk);
        const header = decodeReplicaHeader(start.raw(chunk).view());
        if (header === undefined) return;
        state = header ?? state;
        if (header !== null) {
          requireVersions(header, index, replica.versions);
          this.writerCheck.checkSnapshot(header, storedHashOf(start.view()), index);
        }
        this.restoresMachine =
          isRepair || replica.startIndex === 0 || replica.startIndex < state.commandIndex;
        verifier.own.abort();
        restoring = this.#sessions.restore(index);
        restoring.write(start.view().subarray(snapshotHeaderSize(start.view())));
      },
      isComplete: () => restoring?.isComplete?.() === true,
      abort,
      end: () => {
        (restoring ?? this.#sessions.restore(index)).end();
        this.#abortRestore = null;
        Object.assign(replica.state, state);
        replica.history.reset(isRepair ? index : state.commandIndex);
        replica.isEmpty = false;
        // At startup, the node restores its own snapshot, which repairs nothing.
        const isReplaced = this.restoresMachine && (isRepair || index > replica.appliedIndex);
        if (isRepair) replica.startIndex = 0;
        else replica.appliedIndex = index;
        if (isRepair) gate.recordRepair(index);
        else gate.forgetRepair();
        verifier.storedIndex = Math.max(replica.startIndex, gate.repairedIndex);
        verifier.reset(index);
        gate.waiters.failAll();
        if (verifier.canHash) replica.disputes.abandon(health.divergedIndex !== null);
        if (isReplaced) health.needsRepair = false;
        verifier.checkRestored(index, storedHashOf(start.view()), isReplaced);
        for (const listener of replica.listeners) listener.onRestored?.(index);
      },
    };
  }
}
