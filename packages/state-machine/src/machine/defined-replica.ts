/**
 * One replica of a `defineStateMachine` definition: a byte-level `StateMachine` that runs the
 * cluster's current version of it.
 */
import { EntryContext, StorableContext } from "@raftarium/node";
import type { ApplyContext, MigrationContext } from "@raftarium/node";
import { CLUSTER_VERSION, LATEST_CLUSTER_VERSION } from "@raftarium/node";
import type { Applied } from "@raftarium/node";
import { CHANGED_CHECKSUM, REJECTED_CHECKSUM, UNCHANGED_CHECKSUM } from "../replica/checksums.ts";
import {
  missingVersionError,
  type StateMachineVersions,
  type VersionedMachine,
} from "../replica/versions.ts";
import { runSteps, type Steps } from "@raftarium/node";
import type { DefinedStateMachine, StateMachineSpec } from "./spec.ts";
import { AnswerWriter } from "./answers.ts";
import { formatValue, stateRowsOf } from "./display.ts";
import {
  decodeValue,
  encodeRejection,
  encodeResult,
  encodeValue,
  isRejection,
  type CommandRejection,
} from "./encoding.ts";
import { hasVersion4Rules, withLoggedGlobals, type LoggedContext } from "./logged-globals.ts";
import { runRepeatably } from "./secure-random.ts";
import { SnapshotReader, SnapshotWriter } from "./snapshots.ts";
import { StateCopier } from "./state-copy.ts";
import { StateHasher } from "./state-hash.ts";
import { assertStorable, copyExactly, refuseLoss } from "./storable.ts";
import { TimerDraft } from "./timer-draft.ts";
import { TimerTable, type StoredTimers, type TimerChanges } from "./timers.ts";
import { TransactionRunner } from "./transaction.ts";
import {
  assertLosslessCopy,
  deepCopy,
  isObject,
  objectKindOf,
  objectKindOrNull,
  unsupportedValueError,
  withFakeDateAdvice,
  type PlainObject,
} from "./values.ts";
import { describeViolation } from "./violation.ts";

type Spec = StateMachineSpec<object, unknown, unknown, unknown, unknown, object>;

type StateReader = SnapshotWriter | StateHasher | StateCopier | AnswerWriter;

/** Calls a version's `migrate`. */
type CallMigrate = (spec: Spec, state: object, context: MigrationContext) => unknown;

interface Change {
  /** True if the command fails when the state would hold a converted value, such as a getter's result. */
  readonly isStrict: boolean;
  /** True if the command fails when a stored value would change, or when it depends on secure randomness. */
  readonly isExact: boolean;
}

interface RunResult<Value> {
  readonly value: Value;
  readonly hasWritten: boolean;
}

/**
 * The key under which a definition's `migrate` names its version. It tells a migration that a later
 * version has inherited through a spread from one that the version has chosen.
 */
export const MIGRATES_TO = Symbol.for("raftarium.migratesTo");

const NO_CHANGES: Applied<never>["changes"] = [];
const MESSAGE_CHARACTERS_MAX = 1000;

/** The state, and the definition of the version to which it belongs. */
class VersionedState implements StateMachineVersions {
  readonly oldest: number;
  readonly latest: number;
  spec: Spec;
  state: object;
  timers: TimerTable;
  readonly specs = new Map<number, Spec>();
  #initialFields: readonly string[];
  readonly #transactions = new TransactionRunner();
  /** The snapshots, hashes and copies in progress, which read an earlier state. */
  readonly #readers = new Set<StateReader>();

  constructor(latest: Spec) {
    for (let each: Spec | undefined = latest; each; each = each.previous as Spec | undefined) {
      this.specs.set(versionOf(each), each);
    }
    this.oldest = Math.min(...this.specs.keys());
    this.latest = versionOf(latest);
    this.spec = latest;
    this.state = initialState(latest);
    this.timers = new TimerTable(this.#preserve);
    this.#initialFields = fieldsOf(this.state);
  }

  current(): number {
    return versionOf(this.spec);
  }

  begin(version: number): void {
    if (version !== this.current()) this.replace(version, initialState(this.specs.get(version)!));
  }

  migrate(version: number, isTrial = false, context: ApplyContext = new EntryContext(0)): void {
    const specs = this.#specsThrough(version);
    // A snapshot may be reading the state, and a migration that throws must leave it unchanged.
    const needsCopy = specs.some((spec) => hasMigration(spec, context));
    let state = needsCopy ? this.copy() : this.state;
    const timers = new TimerDraft(context, this.timers.all());
    withLoggedGlobals(context, () => {
      for (const spec of specs)
        state = migrateTo(spec, state, context, timers, callWithContext, true);
    });
    if (isTrial || specs.length === 0) return;
    this.replace(version, state);
    this.timers.commit(timers.end());
  }

  prepareTrial(version: number, context: ApplyContext, call: CallMigrate): () => Steps<number> {
    const specs = this.#specsThrough(version);
    const copying = this.#copyTwice(this.state);
    const pending = this.timers.all();
    let copies: object[] | undefined;
    return function* () {
      let state = (copies ??= yield* copying).pop()!;
      const timers = new TimerDraft(context, pending);
      // The hash rejects the same values as a copy, so the last result needs none.
      withLoggedGlobals(context, () => {
        for (const spec of specs)
          state = migrateTo(spec, state, context, timers, call, versionOf(spec) < version);
      });
      try {
        return yield* hashMigrated(state, timers.end(), context);
      } catch (cause) {
        throw migrationError(version, cause);
      }
    };
  }

  /** Returns the definitions after the current one, in ascending order. */
  #specsThrough(version: number): Spec[] {
    const from = this.current();
    return Array.from({ length: version - from }, (_, at) => this.specs.get(from + 1 + at)!);
  }

  *hash(): Steps<number> {
    const hasher = new StateHasher();
    const { stored } = this.timers;
    const root = [this.current(), this.state, ...(stored === undefined ? [] : [stored])];
    return yield* this.#read(hasher, hasher.hash(root));
  }

  copy(): object {
    return runSteps(new StateCopier().copy(this.state));
  }

  *#copyTwice(state: object): Steps<object[]> {
    const copier = new StateCopier();
    const first = yield* this.#read(copier, copier.copy(state));
    return [first, yield* new StateCopier(copier.isTree).copy(first)];
  }

  *#read<Value>(reader: StateReader, steps: Steps<Value>): Steps<Value> {
    this.#readers.add(reader);
    try {
      return yield* steps;
    } finally {
      this.#readers.delete(reader);
    }
  }

  /** True while a command of an earlier cluster version runs, which can make a query at once. */
  get isInEarlierCommand(): boolean {
    return !this.#transactions.isExact;
  }

  *answer(bytes: Uint8Array): Steps<Uint8Array> {
    const { query } = this.spec;
    const [writer, answer] = this.run((view): [AnswerWriter, unknown] => {
      const value = query === undefined ? view : query(view, decodeValue(bytes));
      const created = new AnswerWriter();
      this.#transactions.forEachChanged((base, changed) => created.preserve(base, changed));
      return [created, refusePromise(value)];
    }, null).value;
    return yield* this.#read(writer, writer.write(answer));
  }

  missingFields(): readonly string[] {
    return this.#initialFields.filter((field) => !Object.hasOwn(this.state, field));
  }

  replace(version: number, state: object): void {
    const spec = this.specs.get(version);
    if (spec === undefined) throw missingVersionError("restore", version, this);
    if (spec !== this.spec) this.#initialFields = fieldsOf(spec.initial());
    [this.spec, this.state] = [spec, state];
  }

  replaceTimers(stored: StoredTimers | undefined): void {
    this.timers = new TimerTable(this.#preserve, stored);
  }

  snapshot(): SnapshotWriter {
    const onEnd = (): boolean => this.#readers.delete(snapshot);
    const snapshot: SnapshotWriter = new SnapshotWriter(
      this.state,
      this.current(),
      onEnd,
      this.timers.stored,
    );
    this.#readers.add(snapshot);
    return snapshot;
  }

  /**
   * Runs `work` on a draft of the state. If `work` fails because `structuredClone` refuses proxies,
   * it is run again.
   *
   * @param change null to discard the changes
   */
  run<Value>(work: (view: object) => Value, change: Change | null): RunResult<Value> {
    try {
      return this.#runOnDrafts(work, change);
    } catch (error) {
      if (!isCloneError(error)) throw error;
      return this.#runAfterCloneError(work, change);
    }
  }

  #runAfterCloneError<Value>(
    work: (view: object) => Value,
    change: Change | null,
  ): RunResult<Value> {
    try {
      return withCloneOfDrafts(() => this.#runOnDrafts(work, change));
    } catch (error) {
      if (!isCloneError(error)) throw error;
    }
    // The application holds its own reference to `structuredClone`, so replacing the global did not
    // help. Run `work` on a full copy of the state instead.
    let copy = this.state;
    const runOnCopy = (): Value => work((copy = deepCopy(this.state)));
    const value = change?.isExact ? runRepeatably(runOnCopy, () => copyExactly(copy)) : runOnCopy();
    if (change === null) return { value, hasWritten: false };
    const check = change.isStrict ? assertLosslessCopy : undefined;
    this.state = change.isExact ? copyExactly(copy) : deepCopy(copy, undefined, check);
    return { value, hasWritten: true };
  }

  #runOnDrafts<Value>(work: (view: object) => Value, change: Change | null): RunResult<Value> {
    const transactions = this.#transactions;
    // Before cluster version 3, a query can run inside a command.
    const wasExact = transactions.isExact;
    transactions.isExact = change?.isExact ?? true;
    try {
      const run = (): Value => work(transactions.begin(this.state));
      let numbers: Map<object, number> | undefined;
      const listChanges = (): unknown => transactions.listChanges((numbers ??= new Map()));
      const value = change?.isExact ? runRepeatably(run, listChanges) : run();
      const hasWritten =
        change !== null && transactions.commit(this.state, this.#preserve, change.isStrict);
      return { value, hasWritten };
    } finally {
      transactions.end();
      transactions.isExact = wasExact;
    }
  }

  readonly #preserve = (object: object): void => {
    for (const reader of this.#readers) reader.preserve(object);
  };
}

export interface DefinedReplica extends DefinedStateMachine, VersionedMachine {
  /** The latest cluster version of the library that created the replica. */
  readonly latestClusterVersion: number;
  /** The definition of each version. */
  readonly specs: ReadonlyMap<number, Spec>;
  /** Calls `read` with a draft of the state, and discards its changes. */
  readState<Value>(read: (state: object) => Value): Value;
  /** Returns a copy of the state as plain data. */
  copyState(): object;
  /**
   * Applies a command to a copy of the state, without drafts. Returns the result and the state as they
   * would be stored. The state is null if the command is rejected.
   */
  applyToCopy(
    command: Uint8Array,
    context: ApplyContext,
  ): { result: Uint8Array; state: object | null };
}

export function createReplica(latest: Spec): DefinedReplica {
  const current = new VersionedState(latest);
  return {
    versions: current,
    latestClusterVersion: LATEST_CLUSTER_VERSION,
    specs: current.specs,
    isRejection,
    timers: () => current.timers,
    prepareTrial: (version, context, omitsUnreadContext = false) =>
      current.prepareTrial(
        version,
        context,
        omitsUnreadContext ? omittingUnreadContext() : callWithContext,
      ),
    stateHash: () => current.hash(),
    apply(bytes, index, given?: ApplyContext) {
      const context = given ?? new EntryContext(index);
      // Avoid `instanceof`, because the context's class may come from another bundle.
      const entry = context as Partial<EntryContext>;
      // The timer is removed even if its command throws.
      const isTimer = entry.timerKey !== undefined && current.timers.delete(entry.timerKey);
      const work = (view: object): ApplyOutcome => {
        const outcome = callApply(current.spec, view, bytes, context);
        if (entry.wasRejected !== true) return outcome;
        throw new Error("an earlier release of the state machine rejected this command");
      };
      try {
        const isStrict =
          entry.clusterVersion === CLUSTER_VERSION.timestamps && context.timeMs !== 0;
        const { value, hasWritten } = current.run(work, {
          isStrict,
          isExact: hasVersion4Rules(context),
        });
        const { result, timerChanges } = value;
        const hasChanged = current.timers.commit(timerChanges) || isTimer || hasWritten;
        const checksum = hasChanged ? CHANGED_CHECKSUM : UNCHANGED_CHECKSUM;
        return { result, changes: NO_CHANGES, isPartial: hasWritten, checksum };
      } catch (error) {
        const result = encodeRejection(withCloneAdvice(rejectionOf(error), context));
        return { result, changes: NO_CHANGES, checksum: REJECTED_CHECKSUM, thrown: error };
      }
    },
    query(bytes) {
      const { query } = current.spec;
      if (query === undefined) return encodeValue(current.state);
      return current.run(
        (view) => encodeValue(refusePromise(query(view, decodeValue(bytes)))),
        null,
      ).value;
    },
    queryInSteps: (bytes) => (current.isInEarlierCommand ? null : current.answer(bytes)),
    snapshot: () => current.snapshot(),
    restore() {
      const reader = new SnapshotReader();
      return {
        write: (chunk) => reader.write(chunk),
        end() {
          const restored = reader.end();
          current.replace(reader.version, restored);
          current.replaceTimers(reader.timers);
        },
      };
    },
    describe(bytes) {
      try {
        const command = decodeValue(bytes);
        const text: unknown = current.spec.describe?.(command);
        return typeof text === "string" ? text : formatValue(command);
      } catch {
        return `a malformed command of ${bytes.length} bytes`;
      }
    },
    freesSpace(bytes) {
      try {
        return current.spec.freesSpace?.(decodeValue(bytes)) === true;
      } catch {
        // A command that is malformed, or that the function does not expect, frees nothing.
        return false;
      }
    },
    rows: (rowsMax) => stateRowsOf(current.state, rowsMax),
    readState: (read) => current.run(read, null).value,
    copyState: () => current.copy(),
    applyToCopy(bytes, context) {
      const state = current.copy();
      try {
        return {
          result: callApply(current.spec, state, bytes, context).result,
          state: deepCopy(state),
        };
      } catch (error) {
        return { result: encodeRejection(rejectionOf(error)), state: null };
      }
    },
    checkInvariant() {
      try {
        return describeViolation("the invariant", current.spec.invariant?.(current.copy()));
      } catch (error) {
        return rejectionOf(error).message;
      }
    },
  };
}

/** The effects of `apply` besides its changes of the state. */
interface ApplyOutcome {
  readonly result: Uint8Array;
  readonly timerChanges: TimerChanges;
}

/** Calls the application's `apply`, and encodes its result. */
function callApply(
  spec: Spec,
  state: object,
  bytes: Uint8Array,
  context: LoggedContext,
): ApplyOutcome {
  const command = decodeValue(bytes);
  const timers = new TimerDraft(context);
  const result = withLoggedGlobals(context, () =>
    encodeResult(refusePromise(spec.apply(state, command, contextFor(context, timers)))),
  );
  return { result, timerChanges: timers.end() };
}

/**
 * Returns the context as the application sees it, with its random numbers at their start. Only its
 * enumerable fields are stored with it, and they depend on the cluster version.
 */
function contextFor(context: LoggedContext, timers: TimerDraft): MigrationContext {
  context.rewind?.();
  const { clusterVersion = LATEST_CLUSTER_VERSION } = context;
  const storable = new StorableContext(context, timers);
  if (clusterVersion > CLUSTER_VERSION.timestamps) return storable;
  const { index, term, timeMs, random, schedule, cancel } = storable;
  // These only explain why the cluster version has no timers.
  const functions = {
    schedule: { value: schedule, writable: true },
    cancel: { value: cancel, writable: true },
  };
  if (clusterVersion === CLUSTER_VERSION.timestamps)
    return Object.defineProperties(context, functions) as MigrationContext;
  const hidden = {
    term: { value: term, writable: true },
    timeMs: { value: timeMs, writable: true },
    random: { value: random },
  };
  return Object.defineProperties({ index }, { ...hidden, ...functions }) as MigrationContext;
}

const versionOf = ({ version = 1 }: Spec): number => version;

const fieldsOf = (state: object): string[] =>
  objectKindOf(state) === "object" ? Object.keys(state) : [];

const isCloneError = (error: unknown): boolean =>
  isObject(error) && (error as Error).name === "DataCloneError";

/** Explains a `DataCloneError` that `apply` has caught and wrapped, so that it was not run again. */
function withCloneAdvice(rejection: CommandRejection, context: LoggedContext): CommandRejection {
  const { name, message } = rejection;
  const { clusterVersion = LATEST_CLUSTER_VERSION } = context;
  const isWrapped = name !== "DataCloneError" && message.includes("could not be cloned");
  // Sessions store results, so those of earlier entries must not change.
  if (!isWrapped || clusterVersion < CLUSTER_VERSION.deferredQueries) return rejection;
  const advice =
    "structuredClone can copy the state only outside a try block; move the call out of it";
  return { ...rejection, message: `${message} (${advice})` };
}

/** Replaces the global `structuredClone`, during `run`, by one that also accepts drafts. */
function withCloneOfDrafts<Value>(run: () => Value): Value {
  type Clone = (value: unknown, options?: unknown) => unknown;
  const original = Reflect.get(globalThis, "structuredClone") as Clone;
  const clone: Clone = (value, options) => {
    try {
      return original(value, options);
    } catch (error) {
      if (!isCloneError(error)) throw error;
      try {
        // The copy is cloned too, so that the result is the one that earlier releases have stored.
        return original(deepCopy(value));
      } catch {
        throw error;
      }
    }
  };
  Reflect.set(globalThis, "structuredClone", clone);
  try {
    return run();
  } finally {
    Reflect.set(globalThis, "structuredClone", original);
  }
}

function initialState(spec: Spec): object {
  const context = `cannot create the state machine "${spec.name}"`;
  const initial: unknown = spec.initial();
  if (!isObject(initial)) {
    throw new TypeError(
      `${context}: expected initial() to return an object, got ${formatValue(initial)}; ` +
        "apply changes the state in place, so wrap the value, as in { value: 0 }",
    );
  }
  try {
    return deepCopy(initial);
  } catch (error) {
    throw new TypeError(`${context}: ${withFakeDateAdvice((error as Error).message)}`, {
      cause: error,
    });
  }
}

/** Raftarium 0.3.0 repeats an inherited migration, passes no context, and converts no values. */
const isLegacy = (context: LoggedContext): boolean =>
  context.clusterVersion === CLUSTER_VERSION.timestamps;

function hasMigration(spec: Spec, context: LoggedContext): boolean {
  if (spec.migrate === undefined) return false;
  const target: unknown = Reflect.get(spec.migrate, MIGRATES_TO) ?? versionOf(spec);
  return isLegacy(context) || target === versionOf(spec);
}

const callWithContext: CallMigrate = (spec, state, context) => spec.migrate!(state, context);

/**
 * Omits the context if a `migrate` does not require it, and has not read it in an earlier call. A program
 * for Raftarium 0.3.0 may have a second parameter of its own, whose default the context would replace.
 */
function omittingUnreadContext(): CallMigrate {
  const unread = new Set<Spec>();
  return (spec, state, context) => {
    if (spec.migrate!.length >= 2) return spec.migrate!(state, context);
    if (unread.has(spec)) return spec.migrate!(state);
    let isRead = false;
    const get = (target: object, key: string | symbol): unknown => {
      isRead ||= key in target && !(key in Object.prototype);
      return Reflect.get(target, key);
    };
    const migrated = spec.migrate!(state, new Proxy<MigrationContext>(context, { get }));
    if (!isRead) unread.add(spec);
    return migrated;
  };
}

/**
 * Returns the migrated state. The migration may change `state`.
 *
 * @param copiesResult true to convert the result to plain data that the application cannot reach
 */
function migrateTo(
  spec: Spec,
  state: object,
  context: LoggedContext,
  timers: TimerDraft,
  call: CallMigrate,
  copiesResult: boolean,
): object {
  try {
    let next = state;
    if (hasMigration(spec, context)) {
      const migrated = isLegacy(context)
        ? spec.migrate!(state)
        : call(spec, state, contextFor(context, timers));
      if (!isObject(migrated)) {
        throw new TypeError(`expected migrate to return the state, got ${formatValue(migrated)}`);
      }
      if (objectKindOrNull(migrated) === null) throw unsupportedValueError(migrated);
      const check = isLegacy(context) ? assertLosslessCopy : undefined;
      if (!copiesResult) next = migrated;
      else if (hasVersion4Rules(context)) next = copyExactly(migrated);
      else next = deepCopy(migrated, undefined, check);
    }
    const missing = fieldsOf(spec.initial()).filter((field) => !Object.hasOwn(next, field));
    if (missing.length === 0) return next;
    throw new TypeError(
      `expected migrate to add every field of initial(), found no ${missing.join(", ")}`,
    );
  } catch (cause) {
    throw migrationError(versionOf(spec), cause);
  }
}

/** Hashes the outcome of a trial, and rejects the values that the switch would reject. */
function* hashMigrated(state: object, timers: TimerChanges, context: LoggedContext): Steps<number> {
  const isExact = hasVersion4Rules(context);
  try {
    return yield* new StateHasher(isExact ? refuseLoss : undefined).hash([state, timers]);
  } catch (error) {
    if (isExact) assertStorable(state);
    throw error;
  }
}

function migrationError(version: number, cause: unknown): Error {
  const reason = withFakeDateAdvice(rejectionOf(cause).message);
  return new Error(`cannot migrate to version ${version}: ${reason}`, { cause });
}

function refusePromise(value: unknown): unknown {
  const promise = value as { then?: unknown; catch?: (ignore: () => void) => void } | null;
  if (typeof promise?.then !== "function") return value;
  // An unhandled rejection would terminate every replica.
  promise.catch?.(() => {});
  throw new TypeError("expected the state machine to return a value, got a promise");
}

/** Describes a thrown value, which can be anything. */
function rejectionOf(error: unknown): CommandRejection {
  try {
    const { name, message, code } = isObject(error) ? (error as PlainObject) : ({} as PlainObject);
    const text = typeof error === "string" ? error : message;
    return {
      name: typeof name === "string" ? name : "Error",
      message:
        typeof text === "string" ? text.slice(0, MESSAGE_CHARACTERS_MAX) : formatValue(error),
      ...((typeof code === "string" || typeof code === "number") && { code }),
    };
  } catch {
    return { name: "Error", message: "the state machine threw a value that cannot be read" };
  }
}
