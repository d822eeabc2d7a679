/** One instance of a user's state machine, and what can be observed of its state from outside. */
import type { Applied, ApplyContext, StateMachine, StateRow } from "@raftarium/node";
import { concatenateBytes } from "../checks/divergence.ts";
import { createRng, type Rng } from "../base/rng.ts";
import { fingerprintOf } from "../base/trace-hash.ts";
import { createVirtualHost, formatThrownValue } from "./machine.ts";
import type { SimulatedStateMachine, VirtualHost } from "./machine.ts";

const ROWS_MAX = 200;
/** The clocks of replicas are wrong by up to 10^10 ms (four months), so coarse times differ too. */
const SKEW_EXPONENT_MAX = 10;

/** The observable state of a replica after a command. It must be the same on all replicas. */
export interface ObservedState {
  readonly rows: readonly StateRow[];
  readonly query: Uint8Array;
  /** The answer to `query`, or the error that it threw. */
  readonly answer: Uint8Array | string;
  /** Null if no snapshot could be taken. */
  readonly snapshot: SnapshotDigest | null;
}

interface SnapshotDigest {
  readonly bytes: number;
  readonly hash: number;
}

/** The schedule of a rolling upgrade on one replica. */
export interface UpgradeSchedule {
  /** The replica restarts with the new release before it applies this index. */
  readonly restartIndex: number;
  /** All replicas switch to the new release's version before they apply this index. */
  readonly switchIndex: number;
}

/** Wraps an error of a migration, so that it is not attributed to the command that follows it. */
export class MigrationError extends Error {
  override readonly name = "MigrationError";

  constructor(version: number, index: number, cause: unknown) {
    const place = `at the switch to version ${version}, before log index ${index}`;
    super(`the state machine throws ${place}: ${formatThrownValue(cause)}`, { cause });
  }
}

export class Replica {
  machine: StateMachine;
  /** The module that created `machine`. */
  release: SimulatedStateMachine;
  /** The index of the last command that the state reflects. */
  index = 0;
  /** The index of the snapshot that the replica restored last, or null if it restored none. */
  restoredIndex: number | null = null;
  /** The number of snapshots that the node is still reading. */
  openSnapshotCount = 0;
  /** The clock and random number functions that the machine has ever called to change its state. */
  readonly hostCalls = new Set<string>();
  /** True if the most recent change of state called such a function. */
  hasJustCalledHost = false;
  readonly #custom: SimulatedStateMachine;
  readonly #seed: number;
  readonly #host: VirtualHost;
  readonly #upgrade: UpgradeSchedule;

  constructor(
    custom: SimulatedStateMachine,
    seed: number,
    rng: Rng,
    nowUs: () => number,
    upgrade: UpgradeSchedule,
  ) {
    this.#upgrade = upgrade;
    this.release = custom.upgradeFrom ?? custom;
    this.#custom = custom;
    this.#seed = seed;
    let skewMs = rng.integer(-9, 9);
    for (let count = rng.integer(0, SKEW_EXPONENT_MAX - 1); count > 0; count -= 1) skewMs *= 10;
    this.#host = createVirtualHost(
      rng,
      () => nowUs() + skewMs * 1000,
      (caller) => {
        this.hostCalls.add(caller);
        this.hasJustCalledHost = true;
      },
    );
    this.machine = this.change(() => this.release.create());
  }

  /**
   * Restarts the replica with the new release if its upgrade is scheduled at or before `index`.
   * Must be called inside `change`.
   */
  upgradeFor(index: number): void {
    const custom = this.#custom;
    if (this.release === custom || index < this.#upgrade.restartIndex) return;
    const next = custom.create();
    const versions = custom.versionsOf(next);
    const version = this.release.versionsOf(this.machine)?.current() ?? 1;
    if (
      this.index === 0 &&
      version >= (versions?.oldest ?? 1) &&
      version <= (versions?.latest ?? 1)
    ) {
      // A node without a snapshot begins with the new release's initial state.
      versions?.begin(version);
    } else {
      const restoring = next.restore(this.index);
      for (const chunk of this.machine.snapshot()) restoring.write(chunk);
      restoring.end();
    }
    [this.machine, this.release] = [next, custom];
  }

  /** Runs code that may change the state, with this replica's own clock and random numbers. */
  change<Value>(run: () => Value): Value {
    this.hasJustCalledHost = false;
    return this.#custom.runOn(this.#host, run);
  }

  /**
   * Runs code that only reads the state. It gets the same clock and random numbers on all replicas,
   * because a query may depend on them.
   */
  read<Value>(run: (rng: Rng) => Value): Value {
    const rng = createRng(this.#seed, this.index);
    return this.#custom.runOn(
      createVirtualHost(rng, () => 0),
      () => run(rng),
    );
  }

  apply(command: Uint8Array, context: ApplyContext): Applied<Uint8Array> {
    const { index } = context;
    const applied = this.change(() => {
      this.upgradeFor(index);
      if (index >= this.#upgrade.switchIndex) this.#migrate(index);
      const steps = this.machine.applyInSteps?.(command, index, context) ?? null;
      if (steps === null) return this.machine.apply(command, index, context);
      for (let step = steps.next(); ; step = steps.next())
        if (step.done === true) return step.value;
    });
    if (!((applied as Partial<typeof applied> | undefined)?.result instanceof Uint8Array)) {
      const found =
        typeof (applied as { then?: unknown } | undefined)?.then === "function"
          ? ", got a promise"
          : "";
      throw new TypeError(`expected apply to return { result: Uint8Array, changes: [] }${found}`);
    }
    this.index = index;
    // The machine may reuse the buffer.
    return { ...applied, result: new Uint8Array(applied.result) };
  }

  observe(): ObservedState {
    return this.read((rng) => {
      const query = this.release.generateQuery(rng);
      return {
        rows: this.machine.rows(ROWS_MAX).map(({ key, value }) => ({ key, value })),
        query,
        answer: this.#answer(query),
        // A machine need not support two snapshots at the same time.
        snapshot: this.openSnapshotCount > 0 ? null : this.beginSnapshot()(),
      };
    });
  }

  /**
   * Begins a snapshot and reads its first chunk. Returns a function that reads the rest, and hashes
   * the chunks without their boundaries, which are not part of the state.
   */
  beginSnapshot(): () => SnapshotDigest {
    const iterator = this.machine.snapshot();
    const chunks: Uint8Array[] = [];
    const readChunk = (): boolean => {
      const step = iterator.next();
      return step.done !== true && chunks.push(new Uint8Array(step.value)) > 0;
    };
    let hasMore = readChunk();
    return () => {
      while (hasMore) hasMore = readChunk();
      const all = concatenateBytes(chunks);
      return { bytes: all.length, hash: fingerprintOf(all) };
    };
  }

  #migrate(index: number): void {
    const versions = this.release.versionsOf(this.machine);
    try {
      versions?.migrate(versions.latest);
    } catch (error) {
      throw new MigrationError(versions!.latest, index, error);
    }
  }

  #answer(query: Uint8Array): ObservedState["answer"] {
    try {
      return new Uint8Array(this.machine.query(query));
    } catch (error) {
      return formatThrownValue(error);
    }
  }
}
