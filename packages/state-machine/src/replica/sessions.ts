/** Puts the session layer in front of a replica's state machine. */
import {
  SESSION_LIMITS,
  withSessions,
  type Applied,
  type LogIndex,
  type Restore,
  type ResultCodec,
  type SessionLimits,
  type SessionMachine,
  type StateMachine,
  type Steps,
} from "@raftarium/node";
import type { CheckedApplied } from "../machine/boundary.ts";

/** The outcome of the entries that no client waits for, and of commands that are skipped. */
export const NOTHING: Applied<null> = { result: null, changes: [] };

const BYTES_CODEC: ResultCodec<Uint8Array | null> = {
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
const ON_DISK_CODEC: ResultCodec<Uint8Array | null> = {
  encode: (result) => (result === null || result.length > ON_DISK_RESULT_BYTES_MAX ? null : result),
  decode: (bytes) => bytes,
};

export interface SessionHooks {
  /** Returns true for a command that the state on disk already reflects. */
  skips(index: LogIndex): boolean;
  /** Returns false while the snapshot being restored is older than the state on disk. */
  restores(): boolean;
  /** Receives each command that is no duplicate, and returns its outcome. */
  record(
    command: Uint8Array,
    index: LogIndex,
    applied: Applied<Uint8Array> | "skipped",
  ): Applied<Uint8Array | null>;
}

export function withReplicaSessions(
  machine: StateMachine,
  hooks: SessionHooks,
): SessionMachine<Uint8Array | null> {
  const record = (command: Uint8Array, index: LogIndex, applied: CheckedApplied | "skipped") => {
    const recorded = hooks.record(command, index, applied);
    if (applied === "skipped" || applied.invalid === undefined) return recorded;
    return { ...recorded, result: applied.invalid };
  };
  const adapter: StateMachine<Uint8Array | null> = {
    apply: (command, index, context) =>
      record(
        command,
        index,
        hooks.skips(index) ? "skipped" : machine.apply(command, index, context),
      ),
    applyInSteps(command, index, context) {
      const steps = !hooks.skips(index) && machine.applyInSteps?.(command, index, context);
      return steps ? afterSteps(steps, (applied) => record(command, index, applied)) : null;
    },
    query: (query) => machine.query(query),
    snapshot: () => machine.snapshot(),
    restore: (index) => (hooks.restores() ? machine.restore(index) : NO_RESTORE),
    describe: (command) => machine.describe(command),
    intent: (command) => machine.intent?.(command),
    rows: (rowsMax) => machine.rows(rowsMax),
    maintenance: () => machine.maintenance?.() ?? null,
    snapshotBytes: () => machine.snapshotBytes?.() ?? Number.MAX_SAFE_INTEGER,
    freesSpace: (command) => machine.freesSpace?.(command) ?? false,
  };
  return machine.storedIndex === undefined
    ? withSessions(adapter, BYTES_CODEC)
    : withSessions(adapter, ON_DISK_CODEC, ON_DISK_LIMITS);
}

const NO_RESTORE: Restore = { write() {}, end() {}, isComplete: () => true };

function* afterSteps<From, To>(steps: Steps<From>, finish: (value: From) => To): Steps<To> {
  return finish(yield* steps);
}
