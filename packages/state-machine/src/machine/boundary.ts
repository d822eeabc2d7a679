/**
 * The boundary between a node and a byte-level state machine, through which the simulator passes too.
 * It copies the bytes that cross it, and checks the type of each returned value.
 */
import { EMPTY } from "@raftarium/bytes";
import { InvalidResponse, type Applied, type StateMachine, type Steps } from "@raftarium/node";
import type { Change, Restore, StateHash, StateRow } from "@raftarium/node";
import { formatValue } from "../values/display.ts";
import type { StateMachine as ByteLevelMachine } from "./byte-level.ts";
import { isSteps, useLoggedGlobals } from "./logged-globals.ts";

/** `storedIndex` may cost as much as a command, so most commands do not read it. */
const COMMANDS_PER_INDEX_CHECK = 128;
const NO_CHANGES: readonly Change[] = [];
const DONE = { done: true, value: undefined } as const;

type CommandIntent = NonNullable<ReturnType<NonNullable<StateMachine["intent"]>>>;

export interface CheckedApplied extends Applied<Uint8Array> {
  /** Takes the place of the empty `result` for the client, if `apply` has returned no valid one. */
  readonly invalid?: InvalidResponse | undefined;
}

const originals = new WeakMap<object, object>();

/** Returns the program's own object behind a boundary, or else `machine` itself. */
export function unwrapMachine(machine: object): object {
  return originals.get(machine) ?? machine;
}

/** The result lacks `stateHash` if the machine does, because only a running node requires it. */
export function createBoundary(machine: ByteLevelMachine): StateMachine {
  useLoggedGlobals(machine);
  const stored = new StoredIndexCheck(machine);
  const boundary: StateMachine = {
    apply(command, index, context) {
      stored.beforeCommand(index);
      return readApplied("apply", machine.apply(new Uint8Array(command), index, context!));
    },
    ...(machine.applyInSteps && {
      applyInSteps(command, index, context) {
        stored.beforeCommand(index);
        const steps = machine.applyInSteps!(new Uint8Array(command), index, context!);
        if (!steps) return null;
        // A generator can return null only as the value of its steps.
        return readSteps("applyInSteps", steps, (member, applied) =>
          applied === null ? boundary.apply(command, index, context) : readApplied(member, applied),
        );
      },
    }),
    query: (query) => copyBytes("query", "return", machine.query(new Uint8Array(query)) ?? EMPTY),
    ...(machine.queryInSteps && {
      queryInSteps(query) {
        const steps = machine.queryInSteps!(new Uint8Array(query));
        if (!steps) return null;
        return readSteps("queryInSteps", steps, (member, answer) =>
          answer === null ? boundary.query(query) : copyBytes(member, "return", answer),
        );
      },
    }),
    snapshot: () => readSnapshot(machine.snapshot()),
    restore(index) {
      stored.check(index);
      return readRestore(machine.restore(index!));
    },
    ...(machine.storedIndex !== undefined && { storedIndex: () => stored.read() }),
    ...(typeof machine.stateHash === "function" && {
      stateHash() {
        stored.beforeHash();
        const hash = machine.stateHash();
        return isSteps(hash) ? readSteps("stateHash", hash, readHash) : readHash("stateHash", hash);
      },
    }),
    close: () => machine.close?.(),
    describe: (command) => describe(machine, command),
    intent: (command) => readIntent(machine, command),
    rows(rowsMax) {
      const rows = machine.rows ? machine.rows(rowsMax) : [];
      if (!Array.isArray(rows)) return refuse("rows", "return an array", rows);
      // The encoder of observations would throw outside the node, where that ends the process.
      return rows.map(({ key, value }: Record<keyof StateRow, unknown>) => ({
        key: String(key),
        value: String(value),
      }));
    },
    maintenance() {
      const command = machine.maintenance?.() ?? null;
      return command === null ? null : copyBytes("maintenance", "return", command);
    },
    ...(machine.snapshotBytes && {
      snapshotBytes() {
        const size = machine.snapshotBytes!() ?? Number.MAX_SAFE_INTEGER;
        return typeof size === "number" ? size : refuse("snapshotBytes", "return a number", size);
      },
    }),
    freesSpace: (command) => machine.freesSpace?.(new Uint8Array(command)) === true,
  };
  originals.set(boundary, machine);
  return boundary;
}

/** Notices, on a best-effort basis, that another node or a restore has written to the machine's files. */
class StoredIndexCheck {
  readonly #machine: ByteLevelMachine;
  /** The highest index that the machine had at startup, or that it has received since. */
  #knownIndex = 0;
  #commandCount = 0;

  constructor(machine: ByteLevelMachine) {
    this.#machine = machine;
  }

  read(): number {
    const index = this.#machine.storedIndex!();
    if (index > this.#knownIndex) this.#knownIndex = index;
    return index;
  }

  beforeCommand(index: number): void {
    if (this.#commandCount++ % COMMANDS_PER_INDEX_CHECK === 0) this.check(index);
    else this.#knownIndex = Math.max(this.#knownIndex, index);
  }

  /** Replicas that share a database have equal hashes. At a low rate, a hash follows most commands. */
  beforeHash(): void {
    this.#commandCount = 0;
    this.check(0);
  }

  /** @param nextIndex the index of the command or the snapshot that the machine is about to receive */
  check(nextIndex = 0): void {
    const storedIndex = this.#machine.storedIndex?.() ?? 0;
    if (storedIndex > this.#knownIndex) {
      throw new Error(
        `expected storedIndex() to be at most ${this.#knownIndex}, which this node has applied, found ` +
          `${storedIndex}, so another node or a restore writes to the same files; give each node its ` +
          "own, such as in the dataDir that create receives (docs/guides/state-on-disk.md)",
      );
    }
    this.#knownIndex = Math.max(this.#knownIndex, nextIndex);
  }
}

/** An invalid result must not throw, because every replica would stop at the same entry. */
function readApplied(member: string, returned: unknown): CheckedApplied {
  refusePromise(member, returned);
  const { result, changes, isPartial, checksum } = (returned ?? {}) as Applied<unknown>;
  const isValid = isBytes(result);
  // Without usable changes, the web UI reads the rows again.
  const hasChanges = Array.isArray(changes) && changes.every(isChange);
  return {
    result: isValid ? new Uint8Array(result) : EMPTY,
    changes: hasChanges ? changes : NO_CHANGES,
    isPartial: isPartial === true || !hasChanges,
    checksum: checksum!,
    invalid: isValid ? undefined : findInvalidResult(member, returned, result),
  };
}

function findInvalidResult(
  member: string,
  returned: unknown,
  result: unknown,
): InvalidResponse | undefined {
  if ((result ?? null) === null && tagOf(returned) === "[object Object]") return undefined;
  const found = formatValue((result ?? null) === null ? returned : { result });
  // Sessions count the `length` of any value, and replicas of all releases must evict the same ones.
  const { length } = Object(result) as { length?: unknown };
  return new InvalidResponse(
    length,
    `expected ${member} to return { result: Uint8Array }, got ${found}`,
  );
}

function isChange(change: Partial<Change> | null | undefined): boolean {
  return isBytes(change?.key) && (change.value === null || isBytes(change.value));
}

/** A hash needs no copy, because its reader reduces it before the machine runs again. */
function readHash(member: string, hash: unknown): StateHash {
  refusePromise(member, hash);
  const isValid = ArrayBuffer.isView(hash) || ["number", "bigint", "string"].includes(typeof hash);
  if (isValid) return hash as StateHash;
  return refuse(member, "return a number, a string or a Uint8Array", hash);
}

function readSteps<Value>(
  member: string,
  steps: unknown,
  read: (member: string, value: unknown) => Value,
): Steps<Value> {
  refusePromise(member, steps);
  if (!isSteps(steps)) return refuse(member, "return a synchronous generator or null", steps);
  return (function* () {
    return read(member, yield* { [Symbol.iterator]: () => steps });
  })();
}

/** Reads the first chunk at once, so that a generator captures the state at the moment of the call. */
function readSnapshot(chunks: unknown): IterableIterator<Uint8Array> {
  refusePromise("snapshot", chunks);
  if (!isSteps(chunks))
    return refuse("snapshot", "return a synchronous iterator, such as chunks.values()", chunks);
  const read = (): IteratorResult<Uint8Array> => {
    const step = chunks.next();
    if (step.done === true) return DONE;
    if (!isBytes(step.value)) chunks.return?.(undefined);
    return { done: false, value: copyBytes("snapshot", "yield", step.value) };
  };
  const unread = [read()];
  const iterator: IterableIterator<Uint8Array> = {
    [Symbol.iterator]: () => iterator,
    next: () => unread.pop() ?? read(),
    return() {
      unread.length = 0;
      chunks.return?.(undefined);
      return DONE;
    },
  };
  return iterator;
}

function readRestore(restoring: Restore): Restore {
  refusePromise("restore", restoring);
  if (typeof restoring?.write !== "function" || typeof restoring.end !== "function")
    return refuse("restore", "return { write, end }", restoring);
  return {
    write: (chunk) => refuseDeferred("restore().write", restoring.write(new Uint8Array(chunk))),
    end: () => refuseDeferred("restore().end", restoring.end()),
    abort: () => restoring.abort?.(),
  };
}

/** A client may propose any bytes, and describing them for observers must not stop the node. */
function describe(machine: ByteLevelMachine, command: Uint8Array): string {
  const bySize = `${command.length} bytes`;
  try {
    const text: unknown = machine.describe ? machine.describe(new Uint8Array(command)) : bySize;
    return typeof text === "string" ? text : formatProblem("describe", "return a string", text);
  } catch {
    return bySize;
  }
}

/** Like a description, an intent must not stop the node. */
function readIntent(machine: ByteLevelMachine, command: Uint8Array): CommandIntent | undefined {
  try {
    const intent = machine.intent?.(new Uint8Array(command)) ?? undefined;
    if (intent === undefined) return undefined;
    const { writes, conditional } = intent as Partial<CommandIntent>;
    if (Array.isArray(writes) && writes.every(isKeyWrite))
      return { writes, conditional: conditional === true };
    const label = formatProblem(
      "intent",
      "return { writes: [{ key, scope, deletes, value }] }",
      intent,
    );
    return { writes: [], conditional: false, label };
  } catch {
    return undefined;
  }
}

function isKeyWrite({ key, scope, deletes, value }: CommandIntent["writes"][number]): boolean {
  const hasKey = typeof key === "string" && ["one", "prefix", "range"].includes(scope);
  return hasKey && typeof deletes === "boolean" && (value === null || typeof value === "string");
}

const tagOf = (value: unknown): string => Object.prototype.toString.call(value);

/** `instanceof` alone would refuse the arrays of a test runner's realm. */
function isBytes(value: unknown): value is Uint8Array {
  return (
    value instanceof Uint8Array ||
    (ArrayBuffer.isView(value) && tagOf(value) === "[object Uint8Array]")
  );
}

function copyBytes(member: string, verb: "return" | "yield", value: unknown): Uint8Array {
  if (isBytes(value)) return new Uint8Array(value);
  refusePromise(member, value);
  return refuse(member, `${verb} a Uint8Array`, value);
}

function refusePromise(member: string, value: unknown): void {
  const { then } = (value ?? {}) as { then?: unknown };
  if (typeof then !== "function") return;
  // An unhandled rejection would terminate the host program.
  then.call(value, undefined, () => {});
  const advice = member.startsWith("apply")
    ? "do the asynchronous work first, and put its outcome into the command"
    : "the node cannot wait for it, so use synchronous functions";
  throw new TypeError(`expected ${member} to be synchronous, got a promise; ${advice}`);
}

/** Nothing would run the body of a generator. */
function refuseDeferred(member: string, value: unknown): void {
  refusePromise(member, value);
  if (tagOf(value).endsWith("Generator]"))
    throw new TypeError(
      `expected ${member} to do its work at once, got a generator; use a plain function`,
    );
}

function formatProblem(member: string, expected: string, found: unknown): string {
  return `expected ${member} to ${expected}, got ${formatValue(found)}`;
}

function refuse(member: string, expected: string, found: unknown): never {
  throw new TypeError(formatProblem(member, expected, found));
}
