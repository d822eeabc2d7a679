/** Implements `schedule`, `cancel` and `timers` of a context. Like a draft of the state, it only records changes. */
import type { PendingTimer, TimerAccess } from "@raftarium/node";
import { CLUSTER_VERSION, LATEST_CLUSTER_VERSION } from "@raftarium/node";
import type { Timer } from "../replica/versions.ts";
import { formatValue } from "./display.ts";
import { decodeValue, toJson, toUtf8 } from "./encoding.ts";
import type { LoggedContext } from "./logged-globals.ts";
import { findLoss } from "./storable.ts";
import type { TimerChanges } from "./timers.ts";
import { objectKindOf, type ObjectKind } from "./values.ts";

/** The command becomes a log entry. The limit is fixed, because all replicas must agree on it. */
const COMMAND_BYTES_MAX = 1024 * 1024;
const NO_CHANGES: TimerChanges = new Map();

export class TimerDraft implements TimerAccess {
  readonly #context: LoggedContext;
  /** The timers before the changes, or null if they must not be listed. */
  readonly #base: readonly Timer[] | null;
  #changes: Map<string, Timer | null> | null = null;
  #isEnded = false;

  constructor(context: LoggedContext, base: readonly Timer[] | null = null) {
    this.#context = context;
    this.#base = base;
  }

  schedule(key: string, atMs: number, command: unknown): void {
    this.#checkKey(key);
    if (!Number.isFinite(atMs)) {
      refuse("time to be a finite number of milliseconds, such as context.timeMs + 1000", atMs);
    }
    const text = JSON.stringify(toJson(command, 0, exactKindOf));
    const bytes = toUtf8(text);
    if (bytes.length > COMMAND_BYTES_MAX) {
      throw new RangeError(
        `expected a timer's command to have at most ${COMMAND_BYTES_MAX} bytes, got ${bytes.length}; ` +
          "keep the data in the state, and put its id into the command",
      );
    }
    // The addition turns -0 into 0, as a snapshot would.
    this.#change(key, { key, atMs: atMs + 0, command: text });
  }

  cancel(key: string): void {
    this.#checkKey(key);
    this.#change(key, null);
  }

  list(): PendingTimer[] {
    this.#checkUsable();
    if (this.#base === null) {
      throw new TypeError(
        "expected context.timers() in migrate, found it in apply; record in the state what apply needs to know",
      );
    }
    const changes = this.#changes ?? NO_CHANGES;
    const kept = this.#base.filter(({ key }) => !changes.has(key));
    return [...kept, ...changes.values()]
      .filter((timer) => timer !== null)
      .toSorted((left, right) => left.atMs - right.atMs)
      .map(({ key, atMs, command }) => ({ key, atMs, command: decodeValue(toUtf8(command)) }));
  }

  /** Returns the changes, and refuses further ones. */
  end(): TimerChanges {
    this.#isEnded = true;
    return this.#changes ?? NO_CHANGES;
  }

  #change(key: string, timer: Timer | null): void {
    this.#changes ??= new Map();
    this.#changes.delete(key);
    this.#changes.set(key, timer);
  }

  #checkKey(key: unknown): void {
    this.#checkUsable();
    if (typeof key !== "string") refuse("key to be a string", key);
  }

  #checkUsable(): void {
    // Only a wrapper passes a context without these fields.
    const { clusterVersion = LATEST_CLUSTER_VERSION, isByteLevel = true } = this.#context;
    if (clusterVersion < CLUSTER_VERSION.deterministicGlobals)
      throw timersUnavailableError(clusterVersion);
    if (isByteLevel) {
      throw new Error(
        "cannot use timers: expected the node to run the definition, found it inside a byte-level state " +
          "machine, where they would never fire; pass the result of defineStateMachine instead of its create()",
      );
    }
    if (!this.#isEnded) return;
    throw new TypeError(
      "expected timers to be used during apply or migrate, found a call after its end; propose a command that uses them",
    );
  }
}

/** Returns the error for a use of timers below their cluster version. Sessions store its text. */
function timersUnavailableError(clusterVersion: number): Error {
  const remedy =
    clusterVersion === CLUSTER_VERSION.plain
      ? "startRaftNode logs no time, so use startNode, or else finish the upgrade of Raftarium"
      : "the cluster switches once every member is reachable and runs Raftarium 0.17.0 or later";
  return new Error(
    `cannot use timers: expected cluster version ${CLUSTER_VERSION.deterministicGlobals}, found ${clusterVersion}; ${remedy}`,
  );
}

function exactKindOf(value: object): ObjectKind {
  const kind = objectKindOf(value);
  const loss = findLoss(value, kind);
  if (loss === null) return kind;
  throw new TypeError(`expected a timer's command to be plain data, got ${loss}`);
}

function refuse(expected: string, found: unknown): never {
  throw new TypeError(`expected a timer's ${expected}, got ${formatValue(found)}`);
}
