/**
 * One replica of a `defineStateMachine` definition: a byte-level `StateMachine` that runs the
 * cluster's current version of it.
 */
import { EntryContext, StorableContext, type ApplyContext } from "../apply-context.ts";
import { CLUSTER_VERSION, LATEST_CLUSTER_VERSION } from "../cluster-version.ts";
import type { Applied } from "../ports.ts";
import { CHANGED_CHECKSUM, REJECTED_CHECKSUM, UNCHANGED_CHECKSUM } from "../replica/checksums.ts";
import {
  missingVersionError,
  type StateMachineVersions,
  type VersionedMachine,
} from "../replica/versions.ts";
import type { Steps } from "../steps.ts";
import type { DefinedStateMachine, StateMachineSpec } from "./spec.ts";
import { formatValue, stateRowsOf } from "./display.ts";
import {
  decodeValue,
  encodeRejection,
  encodeValue,
  isRejection,
  type CommandRejection,
} from "./encoding.ts";
import { SnapshotReader, SnapshotWriter } from "./snapshots.ts";
import { StateHasher } from "./state-hash.ts";
import { TransactionRunner } from "./transaction.ts";
import {
  assertLosslessCopy,
  deepCopy,
  isObject,
  objectKindOf,
  type PlainObject,
} from "./values.ts";

type Spec = StateMachineSpec<object, unknown, unknown, unknown, unknown, object>;

interface Change {
  /** True if the command fails when the state would hold a converted value, such as a getter's result. */
  readonly isStrict: boolean;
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
  readonly #specs = new Map<number, Spec>();
  #initialFields: readonly string[];
  readonly #transactions = new TransactionRunner();
  /** The snapshots and hashes in progress, which read an earlier state. */
  readonly #readers = new Set<SnapshotWriter | StateHasher>();

  constructor(latest: Spec) {
    for (let each: Spec | undefined = latest; each; each = each.previous as Spec | undefined) {
      this.#specs.set(versionOf(each), each);
    }
    this.oldest = Math.min(...this.#specs.keys());
    this.latest = versionOf(latest);
    this.spec = latest;
    this.state = initialState(latest);
    this.#initialFields = fieldsOf(this.state);
  }

  current(): number {
    return versionOf(this.spec);
  }

  begin(version: number): void {
    if (version !== this.current()) this.replace(version, initialState(this.#specs.get(version)!));
  }

  migrate(version: number, isTrial = false, context: ApplyContext = new EntryContext(0)): void {
    const migrated = this.#migrated(this.state, this.current(), version, context);
    if (!isTrial && version > this.current()) this.replace(version, migrated);
  }

  prepareTrial(version: number, context: ApplyContext): () => Steps<number> {
    const [state, from] = [deepCopy(this.state), this.current()];
    return () => new StateHasher().hash(this.#migrated(state, from, version, context));
  }

  #migrated(state: object, from: number, to: number, context: ApplyContext): object {
    let migrated = state;
    for (let next = from + 1; next <= to; next += 1) {
      migrated = migrateTo(this.#specs.get(next)!, migrated, context);
    }
    return migrated;
  }

  *hash(): Steps<number> {
    const hasher = new StateHasher();
    this.#readers.add(hasher);
    try {
      return yield* hasher.hash([this.current(), this.state]);
    } finally {
      this.#readers.delete(hasher);
    }
  }

  missingFields(): readonly string[] {
    return this.#initialFields.filter((field) => !Object.hasOwn(this.state, field));
  }

  replace(version: number, state: object): void {
    const spec = this.#specs.get(version);
    if (spec === undefined) throw missingVersionError("restore", version, this);
    if (spec !== this.spec) this.#initialFields = fieldsOf(spec.initial());
    [this.spec, this.state] = [spec, state];
  }

  snapshot(): SnapshotWriter {
    const onEnd = (): boolean => this.#readers.delete(snapshot);
    const snapshot: SnapshotWriter = new SnapshotWriter(this.state, this.current(), onEnd);
    this.#readers.add(snapshot);
    return snapshot;
  }

  /**
   * Runs `work` on a draft of the state. If `work` fails because `structuredClone` refuses proxies,
   * it is run again. Returns its value, and whether it wrote to the state.
   *
   * @param change null to discard the changes
   */
  run<Value>(work: (view: object) => Value, change: Change | null): [Value, boolean] {
    try {
      return this.#runOnDrafts(work, change);
    } catch (error) {
      if (!isCloneError(error)) throw error;
    }
    try {
      return withCloneOfDrafts(() => this.#runOnDrafts(work, change));
    } catch (error) {
      if (!isCloneError(error)) throw error;
    }
    // The application holds its own reference to `structuredClone`, so replacing the global did not
    // help. Run `work` on a full copy of the state instead.
    const copy = deepCopy(this.state);
    const value = work(copy);
    if (change === null) return [value, false];
    this.state = deepCopy(copy, undefined, change.isStrict ? assertLosslessCopy : undefined);
    return [value, true];
  }

  #runOnDrafts<Value>(work: (view: object) => Value, change: Change | null): [Value, boolean] {
    try {
      const value = work(this.#transactions.begin(this.state));
      return [value, change !== null && this.#transactions.commit(this.#preserve, change.isStrict)];
    } finally {
      this.#transactions.end();
    }
  }

  readonly #preserve = (object: object): void => {
    for (const reader of this.#readers) reader.preserve(object);
  };
}

export function createReplica(latest: Spec): DefinedStateMachine & VersionedMachine {
  const current = new VersionedState(latest);
  return {
    versions: current,
    isRejection,
    prepareTrial: (version, context) => current.prepareTrial(version, context),
    stateHash: () => current.hash(),
    apply(bytes, index, given?: ApplyContext) {
      const context = given ?? new EntryContext(index);
      // Avoid `instanceof`, because the context's class may come from another bundle.
      const entry = context as Partial<EntryContext>;
      const work = (view: object): Uint8Array => {
        const result = encodeReturned(
          current.spec.apply(view, decodeValue(bytes), contextFor(context)),
        );
        if (entry.wasRejected !== true) return result;
        throw new Error("an earlier release of the state machine rejected this command");
      };
      try {
        const isStrict =
          entry.clusterVersion === CLUSTER_VERSION.timestamps && context.timeMs !== 0;
        const [result, hasWritten] = current.run(work, { isStrict });
        const checksum = hasWritten ? CHANGED_CHECKSUM : UNCHANGED_CHECKSUM;
        return { result, changes: NO_CHANGES, isPartial: hasWritten, checksum };
      } catch (error) {
        const result = encodeRejection(rejectionOf(error));
        return { result, changes: NO_CHANGES, checksum: REJECTED_CHECKSUM };
      }
    },
    query(bytes) {
      const { query } = current.spec;
      if (query === undefined) return encodeValue(current.state);
      return current.run((view) => encodeReturned(query(view, decodeValue(bytes))), null)[0];
    },
    snapshot: () => current.snapshot(),
    restore() {
      const reader = new SnapshotReader();
      return {
        write: (chunk) => reader.write(chunk),
        end() {
          const restored = reader.end();
          current.replace(reader.version, restored);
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
    rows: (rowsMax) => stateRowsOf(current.state, rowsMax),
    checkInvariant() {
      try {
        const [verdict] = current.run((view) => current.spec.invariant?.(view), null);
        if (verdict === false) return "the invariant returned false";
        return typeof verdict === "string" ? verdict : null;
      } catch (error) {
        return rejectionOf(error).message;
      }
    },
  };
}

/**
 * Returns the context as the application sees it, with its random numbers at their start. Only its
 * enumerable fields are stored with it, and they depend on the cluster version.
 */
function contextFor(context: ApplyContext & Partial<EntryContext>): ApplyContext {
  context.rewind?.();
  const { clusterVersion = LATEST_CLUSTER_VERSION } = context;
  if (clusterVersion === CLUSTER_VERSION.timestamps) return context;
  if (clusterVersion !== CLUSTER_VERSION.plain) return new StorableContext(context);
  const { index, term, timeMs, random } = context;
  const hidden = {
    term: { value: term, writable: true },
    timeMs: { value: timeMs, writable: true },
    random: { value: random },
  };
  return Object.defineProperties({ index }, hidden) as ApplyContext;
}

const versionOf = ({ version = 1 }: Spec): number => version;

const fieldsOf = (state: object): string[] =>
  objectKindOf(state) === "object" ? Object.keys(state) : [];

const isCloneError = (error: unknown): boolean =>
  isObject(error) && (error as Error).name === "DataCloneError";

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
    throw new TypeError(`${context}: ${(error as Error).message}`, { cause: error });
  }
}

/** Returns the migrated state, and leaves `state` as it is, because a snapshot may be reading it. */
function migrateTo(
  spec: Spec,
  state: object,
  context: ApplyContext & Partial<EntryContext>,
): object {
  // Raftarium 0.3.0 repeats an inherited migration, passes no context, and converts no values.
  const isLegacy = context.clusterVersion === CLUSTER_VERSION.timestamps;
  const target: unknown =
    spec.migrate && (Reflect.get(spec.migrate, MIGRATES_TO) ?? versionOf(spec));
  const migrates = spec.migrate !== undefined && (isLegacy || target === versionOf(spec));
  try {
    const rest = (isLegacy ? [] : [contextFor(context)]) as [ApplyContext];
    const migrated: unknown = migrates ? spec.migrate(deepCopy(state), ...rest) : state;
    if (!isObject(migrated)) {
      throw new TypeError(`expected migrate to return the state, got ${formatValue(migrated)}`);
    }
    const next =
      migrated === state
        ? state
        : deepCopy(migrated, undefined, isLegacy ? assertLosslessCopy : undefined);
    const missing = fieldsOf(spec.initial()).filter((field) => !Object.hasOwn(next, field));
    if (missing.length === 0) return next;
    throw new TypeError(
      `expected migrate to add every field of initial(), found no ${missing.join(", ")}`,
    );
  } catch (cause) {
    const message = `cannot migrate to version ${versionOf(spec)}: ${rejectionOf(cause).message}`;
    throw new Error(message, { cause });
  }
}

function encodeReturned(value: unknown): Uint8Array {
  const promise = value as { then?: unknown; catch?: (ignore: () => void) => void } | null;
  if (typeof promise?.then !== "function") return encodeValue(value);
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
