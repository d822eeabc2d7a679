/**
 * Hosts a custom state machine on one node. It adds sessions, and applies the entries of entries.ts:
 * it switches versions, passes the leader's clock to commands, and compares this node's checksums
 * with the checkpoints in the log.
 *
 * Before the first switch, the log and the snapshots have the format of earlier releases, and nothing
 * is compared. The server's `ReplicaCoordinator` proposes the switches and the checkpoints.
 */
import { ByteWriter, crc32c } from "@raftarium/bytes";
import type { LogIndex, RecoveredState } from "@raftarium/raft";
import { EntryContext, type ApplyContext } from "../apply-context.ts";
import type { Applied, Restore, SnapshotGate, StateMachine } from "../ports.ts";
import type { ResultCodec, SessionNotice } from "../sessions/deduplication.ts";
import { SESSION_LIMITS, type SessionLimits } from "../sessions/table.ts";
import { prependChunk, withSessions } from "../sessions/with-sessions.ts";
import type { Steps } from "../steps.ts";
import {
  PendingChecksums,
  REJECTED_CHECKSUM,
  UNCHANGED_CHECKSUM,
  UNKNOWN_CHECKSUM,
  checksumOf,
} from "./checksums.ts";
import { isVersionSwitch, readReplicaEntry, type ChecksumRange } from "./entries.ts";
import { decodeReplicaHeader, encodeReplicaHeader, headerBytesIn } from "./snapshot-header.ts";
import { FIRST_VERSION_ONLY, missingVersionError, type StateMachineVersions } from "./versions.ts";

type Result = Uint8Array | SessionNotice;

export interface ReplicaListener {
  /** A command has reached the state machine. Duplicates and skipped commands are not reported. */
  onCommand?(index: LogIndex, command: Uint8Array, result: Uint8Array): void;
  onRestored?(): void;
  onSwitched?(version: number, index: LogIndex): void;
  onDiverged?(index: LogIndex): void;
}

/** The outcome of the entries that no client waits for, and of commands that are skipped. */
const NOTHING: Applied<Uint8Array> = { result: new Uint8Array(0), changes: [] };

const BYTES_CODEC: ResultCodec<Uint8Array> = {
  encode: (result) => result,
  decode: (bytes) => bytes,
};

/**
 * The session limits for a state machine that stores its own state on disk. After a restart it
 * skips the commands that it has already applied, so their results are lost. All nodes must still
 * evict the same sessions, so only the number of results counts, and each result's size is capped.
 */
const ON_DISK_LIMITS: SessionLimits = {
  ...SESSION_LIMITS,
  bytesMax: Infinity,
  bytesPerSessionMax: Infinity,
};
const ON_DISK_RESULT_BYTES_MAX = 1024;
const ON_DISK_CODEC: ResultCodec<Uint8Array> = {
  encode: (result) =>
    result === NOTHING.result || result.length > ON_DISK_RESULT_BYTES_MAX ? null : result,
  decode: (bytes) => bytes,
};

export class Replica implements SnapshotGate {
  /** The state machine to which the node applies its log. */
  readonly replicated: StateMachine<Result>;
  readonly versions: StateMachineVersions;
  readonly listeners = new Set<ReplicaListener>();
  readonly isOnDisk: boolean;
  /** The index that a state machine on disk had applied at startup, or 0. */
  readonly startIndex: LogIndex;
  /** The first index at which this node differs from a checkpoint, or null. */
  divergedIndex: LogIndex | null = null;
  /** If false, a node that has diverged continues as if it had not. */
  stopsOnDivergence = true;
  /** True until a command or a snapshot arrives. An empty cluster may begin at any version. */
  isEmpty = true;

  readonly #machine: StateMachine;
  readonly #sessions: StateMachine<Result>;
  readonly #state = { version: 0, seed: 0, timeMs: 0, commandIndex: 0 };
  #pending = new PendingChecksums();
  #waiters: { readonly index: LogIndex; readonly done: (agrees: boolean) => void }[] = [];
  /** The commands that the checkpoints in the recovered log record as rejected. */
  readonly #rejected = new Set<LogIndex>();
  /** False while the snapshot being restored is older than the state on disk. */
  #restoresMachine = true;
  /** Null unless a restore is in progress. */
  #abortRestore: (() => void) | null = null;
  #isClosed = false;

  constructor(
    machine: StateMachine & { readonly versions?: StateMachineVersions },
    isDefined: boolean,
  ) {
    this.#machine = machine;
    this.versions = (isDefined ? machine.versions : undefined) ?? FIRST_VERSION_ONLY;
    this.startIndex = startIndexOf(machine);
    this.isOnDisk = machine.storedIndex !== undefined;
    const sessions = this.isOnDisk
      ? withSessions(this.#adapter(), ON_DISK_CODEC, ON_DISK_LIMITS)
      : withSessions(this.#adapter(), BYTES_CODEC);
    this.#sessions = sessions;
    this.replicated = {
      ...sessions,
      apply: (bytes, index, context) => this.#apply(bytes, index, context),
      applyInSteps: (bytes, index, context) => this.#applyInSteps(bytes, index, context),
      snapshot: () =>
        this.#state.version === 0
          ? sessions.snapshot()
          : prependChunk(encodeReplicaHeader(this.#state), sessions.snapshot()),
      restore: (index = 0) => this.#restore(index),
      describe: (bytes) => this.#describe(bytes),
      intent(bytes) {
        const command = commandOf(bytes);
        return command === null ? { writes: [], conditional: false } : sessions.intent!(command);
      },
      freesSpace(bytes) {
        // Accept checkpoints and switches even on a full disk: only a snapshot compacts the log,
        // and a snapshot waits for a checkpoint.
        const command = commandOf(bytes);
        return command === null || sessions.freesSpace!(command);
      },
    };
  }

  /** The state machine version that is in use, or 0 before the first version switch. */
  get version(): number {
    return this.#state.version;
  }

  /** True if this node must serve neither queries nor proposals. */
  get isQuarantined(): boolean {
    return this.divergedIndex !== null && this.stopsOnDivergence;
  }

  /**
   * Adopts the version of a state that was restored from a backup. Every node of the new cluster
   * does the same.
   */
  adoptBackup(seed: number): void {
    Object.assign(this.#state, { version: this.versions.current(), seed, commandIndex: 1 });
  }

  /**
   * Reads ahead in the recovered log. Call it before the first entry is applied.
   *
   * @throws Error if the state machine cannot apply this log
   */
  inspect({ snapshot, entries, hardState }: RecoveredState): void {
    if (this.startIndex > 0 && snapshot === null && entries.length === 0) {
      throw new Error(
        `cannot start: expected a new data directory to have an empty state machine, found one ` +
          `that has applied index ${this.startIndex}; delete its files, or restore the data directory`,
      );
    }
    let isFirst = snapshot === null;
    let unsettledIndex = 0;
    for (const { kind, index, data } of entries) {
      if (kind !== "command" || index <= (snapshot?.index ?? 0)) continue;
      const entry = readReplicaEntry(data);
      if (entry.kind === "checkpoint") {
        // If two leaders' checkpoints overlap, the first one counts.
        const { firstIndex, checksums } = entry;
        for (; unsettledIndex < firstIndex + checksums.length; unsettledIndex += 1) {
          unsettledIndex = Math.max(unsettledIndex, firstIndex);
          if (checksums[unsettledIndex - firstIndex] === REJECTED_CHECKSUM)
            this.#rejected.add(unsettledIndex);
        }
      } else if (index <= hardState.commitIndex && (isFirst || entry.kind === "switch")) {
        this.#require(entry.kind === "switch" ? entry.version : 1, index);
      }
      isFirst = false;
    }
  }

  /** Returns the oldest checksums that await a checkpoint, or null if there are none. */
  unsettled(countMax: number): ChecksumRange | null {
    const { firstIndex, count } = this.#pending;
    if (count === 0) return null;
    return { firstIndex, checksums: this.checksums(firstIndex, Math.min(count, countMax)) };
  }

  checksums(firstIndex: LogIndex, count: number): number[] {
    return this.#pending.slice(firstIndex, count);
  }

  /** Returns true if a checkpoint has confirmed this node's outcome of an applied entry. */
  isConfirmed(index: LogIndex): boolean {
    const agrees = index < (this.divergedIndex ?? Infinity);
    return this.#state.version > 0 && index < this.#pending.firstIndex && agrees;
  }

  /** True if something waits for the next checkpoint. */
  get hasWaiters(): boolean {
    return this.#waiters.length > 0;
  }

  /**
   * Calls `done` once checkpoints cover all entries through `index`, with false if this node is
   * quarantined.
   */
  whenSettled(index: LogIndex, done: (agrees: boolean) => void): void {
    if (index < this.#pending.firstIndex) done(!this.isQuarantined);
    else this.#waiters.push({ index, done });
  }

  maySnapshot(index: LogIndex): boolean {
    // An empty state belongs to no version yet.
    return !this.isQuarantined && !this.isEmpty && index >= this.startIndex;
  }

  /** Abandons a restore in progress, and closes the state machine. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#abortRestore?.();
    this.#machine.close?.();
  }

  markDiverged(index: LogIndex): void {
    if (this.divergedIndex !== null) return;
    this.divergedIndex = index;
    for (const listener of this.listeners) listener.onDiverged?.(index);
  }

  #apply(bytes: Uint8Array, index: LogIndex, context?: ApplyContext): Applied<Result> {
    const entry = readReplicaEntry(bytes);
    switch (entry.kind) {
      case "command": {
        const entered = this.#enter(entry.timeMs, index, context);
        return this.#leave(index, this.#sessions.apply(entry.bytes, index, entered));
      }
      case "switch": {
        const steps = this.#switch(entry.version, entry.seed, index);
        for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
      }
      case "checkpoint": {
        const differing = this.#pending.settle(entry);
        if (differing !== null) this.markDiverged(differing);
        this.#wakeWaiters();
        return NOTHING;
      }
    }
  }

  #applyInSteps(
    bytes: Uint8Array,
    index: LogIndex,
    context?: ApplyContext,
  ): Steps<Applied<Result>> | null {
    // Fast path: only a switch takes steps, unless the state machine has its own.
    if (this.#machine.applyInSteps === undefined && !isVersionSwitch(bytes)) return null;
    const entry = readReplicaEntry(bytes);
    if (entry.kind === "switch") return this.#switch(entry.version, entry.seed, index);
    if (entry.kind === "checkpoint") return null;
    const entered = this.#enter(entry.timeMs, index, context);
    const steps = this.#sessions.applyInSteps!(entry.bytes, index, entered);
    return steps && afterSteps(steps, (applied) => this.#leave(index, applied));
  }

  /** Prepares for a command or a session entry, and returns its context. It may be called twice. */
  #enter(stampMs: number, index: LogIndex, context?: ApplyContext): ApplyContext {
    const state = this.#state;
    if (state.version === 0 && stampMs > 0) {
      throw new Error(
        `cannot apply entry ${index}: expected a switch of versions before it, found none, so an ` +
          "earlier release of Raftarium has skipped entries on this node; replace the node",
      );
    }
    if (this.isEmpty) this.#begin(1, index);
    state.timeMs = Math.max(state.timeMs, stampMs);
    const wasRejected = this.#rejected.size > 0 && this.#rejected.has(index);
    return new EntryContext(index, context?.term, state.timeMs, state.seed, wasRejected);
  }

  /**
   * Records a checksum for an entry that the session layer handled without the state machine.
   * Another replica may have applied the entry, which must be detected as a divergence.
   */
  #leave(index: LogIndex, applied: Applied<Result>): Applied<Result> {
    const { version, commandIndex } = this.#state;
    if (version > 0 && commandIndex !== index) this.#pending.add(index, UNCHANGED_CHECKSUM);
    return applied;
  }

  #begin(version: number, index: LogIndex): void {
    this.#require(version, index);
    this.versions.begin(version);
    this.isEmpty = false;
  }

  #require(version: number, index: LogIndex): void {
    const { oldest, latest } = this.versions;
    if (version < oldest || version > latest) {
      throw missingVersionError(`apply entry ${index}`, version, this.versions);
    }
  }

  *#switch(version: number, seed: number, index: LogIndex): Steps<Applied<Result>> {
    // Two leaders may each have proposed the switch.
    if (version <= this.#state.version) return NOTHING;
    if (this.isEmpty) this.#begin(version, index);
    this.#require(version, index);
    this.versions.migrate(version);
    // Hash the whole state, which covers migrations, `initial` and all earlier commands. Skip a
    // byte-level state machine, because it may write different snapshots of the same state.
    let hash = version;
    if (this.versions !== FIRST_VERSION_ONLY) {
      for (const chunk of this.#machine.snapshot()) {
        hash = crc32c(chunk, 0, chunk.length, hash);
        yield;
      }
    }
    Object.assign(this.#state, { version, seed });
    this.#pending.add(index, checksumOf(hash));
    for (const listener of this.listeners) listener.onSwitched?.(version, index);
    return { ...NOTHING, isPartial: true };
  }

  /** Returns the state machine as the session layer sees it. */
  #adapter(): StateMachine {
    const machine = this.#machine;
    const record = (command: Uint8Array, index: LogIndex, applied: Applied<Uint8Array>) =>
      this.#record(command, index, applied);
    return {
      apply: (command, index, context) =>
        record(
          command,
          index,
          index <= this.startIndex ? NOTHING : machine.apply(command, index, context),
        ),
      applyInSteps: (command, index, context) => {
        const steps = index > this.startIndex && machine.applyInSteps?.(command, index, context);
        return steps ? afterSteps(steps, (applied) => record(command, index, applied)) : null;
      },
      query: (query) => machine.query(query),
      snapshot: () => machine.snapshot(),
      restore: (index) => (this.#restoresMachine ? machine.restore(index) : NO_RESTORE),
      describe: (command) => machine.describe(command),
      intent: (command) => machine.intent?.(command),
      rows: (rowsMax) => machine.rows(rowsMax),
      maintenance: () => machine.maintenance?.() ?? null,
      snapshotBytes: () => machine.snapshotBytes?.() ?? Number.MAX_SAFE_INTEGER,
      freesSpace: (command) => machine.freesSpace?.(command) ?? false,
    };
  }

  #record(command: Uint8Array, index: LogIndex, applied: Applied<Uint8Array>): Applied<Uint8Array> {
    refusePromise(applied);
    this.#state.commandIndex = index;
    const isSkipped = applied === NOTHING;
    if (this.#state.version > 0) {
      this.#pending.add(index, isSkipped ? UNKNOWN_CHECKSUM : this.#checksumOf(applied));
    }
    if (isSkipped) return applied;
    for (const listener of this.listeners) listener.onCommand?.(index, command, applied.result);
    return applied;
  }

  #checksumOf({ checksum, result, changes }: Applied<Uint8Array>): number {
    if (checksum !== undefined) {
      return this.versions === FIRST_VERSION_ONLY ? checksumOf(checksum) : checksum;
    }
    let hash = hashBytes(0, result);
    // JavaScript lets a state machine omit its changes.
    for (const { key, value } of changes ?? []) hash = hashBytes(hashBytes(hash, key), value);
    return checksumOf(hash);
  }

  #wakeWaiters(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const { index, done } of waiters) this.whenSettled(index, done);
  }

  #restore(index: LogIndex): Restore {
    const start = new ByteWriter();
    let state = { version: 0, seed: 0, timeMs: 0, commandIndex: index };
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
        if (header !== null) this.#require(header.version, index);
        this.#restoresMachine = this.startIndex === 0 || this.startIndex < state.commandIndex;
        restoring = this.#sessions.restore(index);
        restoring.write(start.view().subarray(headerBytesIn(start.view())));
      },
      isComplete: () => restoring?.isComplete?.() === true,
      abort,
      end: () => {
        (restoring ?? this.#sessions.restore(index)).end();
        this.#abortRestore = null;
        Object.assign(this.#state, state);
        this.isEmpty = false;
        // Only confirmed states are saved, so a snapshot repairs a node that has diverged.
        if (this.#restoresMachine) this.divergedIndex = null;
        this.#pending = new PendingChecksums();
        // The outcomes that this node computed can no longer be compared.
        for (const { done } of this.#waiters.splice(0)) done(false);
        for (const listener of this.listeners) listener.onRestored?.();
      },
    };
  }

  #describe(bytes: Uint8Array): string {
    const entry = readReplicaEntry(bytes);
    if (entry.kind === "command") return this.#sessions.describe(entry.bytes);
    if (entry.kind === "switch") return `switch to version ${entry.version}`;
    return `checksums through ${entry.firstIndex + entry.checksums.length - 1}`;
  }
}

const NO_RESTORE: Restore = { write() {}, end() {}, isComplete: () => true };

/** Returns the command or the session entry in a log entry, or null if it has neither. */
function commandOf(bytes: Uint8Array): Uint8Array | null {
  const entry = readReplicaEntry(bytes);
  return entry.kind === "command" ? entry.bytes : null;
}

function* afterSteps<Value>(steps: Steps<Value>, finish: (value: Value) => Value): Steps<Value> {
  return finish(yield* steps);
}

function startIndexOf(machine: StateMachine): LogIndex {
  const index: unknown = machine.storedIndex === undefined ? 0 : machine.storedIndex();
  if (Number.isSafeInteger(index) && (index as number) >= 0) return index as number;
  throw new TypeError(`expected storedIndex() to return an index from 0 up, got ${String(index)}`);
}

function hashBytes(hash: number, bytes: Uint8Array | null): number {
  return ArrayBuffer.isView(bytes) ? crc32c(bytes, 0, bytes.length, hash) : hash;
}

function refusePromise(applied: unknown): void {
  const { then } = (applied ?? {}) as { then?: unknown };
  if (typeof then !== "function") return;
  // An unhandled rejection would terminate the host program.
  then.call(applied, undefined, () => {});
  throw new TypeError(
    "expected apply to be synchronous, got a promise; do the asynchronous work first, and put " +
      "its outcome into the command",
  );
}
