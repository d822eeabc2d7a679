/**
 * One replica of a `defineStateMachine` definition: a byte-level `StateMachine` that runs the
 * cluster's current version of it.
 */
import { EntryContext, type ApplyContext } from "../apply-context.ts";
import type { Applied, StateMachine } from "../ports.ts";
import { REJECTED_CHECKSUM, UNCHANGED_CHECKSUM, checksumOf } from "../replica/checksums.ts";
import { missingVersionError, type StateMachineVersions } from "../replica/versions.ts";
import { ChangeHash } from "./change-hash.ts";
import type { StateMachineSpec } from "./define.ts";
import { formatValue, stateRowsOf } from "./display.ts";
import { decodeValue, encodeRejection, encodeValue, type CommandRejection } from "./encoding.ts";
import { SnapshotReader, SnapshotWriter } from "./snapshots.ts";
import { TransactionRunner } from "./transaction.ts";
import {
  assertLosslessCopy,
  deepCopy,
  isObject,
  objectKindOf,
  type PlainObject,
} from "./values.ts";

/** One replica of a definition. Its commands, queries and results are encoded values. */
export interface DefinedStateMachine extends StateMachine {
  /** A new replica is at the latest version. */
  readonly versions: StateMachineVersions;
  /** Returns a description of the violation, or null if the invariant holds or there is none. */
  checkInvariant(): string | null;
}

type Spec = StateMachineSpec<object, unknown, unknown, unknown, unknown, object>;

interface Change {
  /**
   * True if the command fails when it stores data that the state cannot hold. False for a command
   * that an earlier release may have applied, because those releases silently drop such data.
   */
  readonly isStrict: boolean;
}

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
  readonly #snapshots = new Set<SnapshotWriter>();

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

  migrate(version: number, isTrial = false): void {
    let migrated = this.state;
    for (let next = this.current() + 1; next <= version; next += 1) {
      migrated = migrateTo(this.#specs.get(next)!, migrated);
    }
    if (!isTrial && version > this.current()) this.replace(version, migrated);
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
    const onEnd = (): boolean => this.#snapshots.delete(snapshot);
    const snapshot: SnapshotWriter = new SnapshotWriter(this.state, this.current(), onEnd);
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  /**
   * Runs `work` on a draft of the state. If `work` fails because `structuredClone` refuses proxies,
   * it is run again. Returns its value, and the hash of its changes or null if none were kept.
   *
   * @param change null to discard the changes
   */
  run<Value>(work: (view: object) => Value, change: Change | null): [Value, number | null] {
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
    if (change === null) return [value, null];
    const next = deepCopy(copy, undefined, change.isStrict ? assertLosslessCopy : undefined);
    const hash = new ChangeHash(
      () => undefined,
      () => false,
    );
    hash.add(0, this.state, next);
    this.state = next;
    return [value, hash.sum];
  }

  #runOnDrafts<Value>(
    work: (view: object) => Value,
    change: Change | null,
  ): [Value, number | null] {
    try {
      const value = work(this.#transactions.begin(this.state));
      return [value, change && this.#transactions.commit(this.#preserve, change.isStrict)];
    } finally {
      this.#transactions.end();
    }
  }

  readonly #preserve = (object: object): void => {
    for (const snapshot of this.#snapshots) snapshot.preserve(object);
  };
}

export function createReplica(latest: Spec): DefinedStateMachine {
  const current = new VersionedState(latest);
  return {
    versions: current,
    apply(bytes, index, given?: ApplyContext) {
      const context = given ?? new EntryContext(index);
      // Avoid `instanceof`, because the context's class may come from another bundle.
      const entry = context as Partial<EntryContext>;
      const work = (view: object): Uint8Array => {
        entry.rewind?.();
        const result = encodeReturned(current.spec.apply(view, decodeValue(bytes), context));
        if (entry.wasRejected !== true) return result;
        throw new Error("an earlier release of the state machine rejected this command");
      };
      try {
        const [result, hash] = current.run(work, { isStrict: given?.timeMs !== 0 });
        const checksum = hash === null || hash === 0 ? UNCHANGED_CHECKSUM : checksumOf(hash);
        return { result, changes: NO_CHANGES, isPartial: hash !== null, checksum };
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
function migrateTo(spec: Spec, state: object): object {
  try {
    const migrated: unknown = spec.migrate === undefined ? state : spec.migrate(deepCopy(state));
    if (!isObject(migrated)) {
      throw new TypeError(`expected migrate to return the state, got ${formatValue(migrated)}`);
    }
    const next = migrated === state ? state : deepCopy(migrated, undefined, assertLosslessCopy);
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
