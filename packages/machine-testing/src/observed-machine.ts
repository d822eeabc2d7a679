/** One instance of a user's state machine, and what can be observed of its state from outside. */
import { concatenateBytes } from "@raftarium/bytes";
import type { ApplyContext, StateMachine, StateRow } from "@raftarium/node";
import { runSteps, type EntryContext, type Steps } from "@raftarium/node";
import type { Executed, VersionedMachine } from "@raftarium/state-machine/replica";
import type { CheckedApplied, DefinedReplica, TimerQueue } from "@raftarium/state-machine";
import { createRng, type Rng } from "@raftarium/sim-environment/base/rng";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import { classifyError } from "./errors.ts";
import type { Effects } from "./executions.ts";
import { EPOCH_MS, createVirtualHost } from "./machine.ts";
import type { MachineError, SimulatedStateMachine, VirtualHost } from "./machine.ts";

/** A definition's hash covers its whole state, so its rows only describe a difference. */
const DEFINED_ROWS_MAX = 200;
/** A byte-level machine's rows may be the only evidence of what its snapshots omit. */
export const ROWS_MAX = 10_000;
const RESTORE_CHUNK_COUNT = 3;
/** The clocks of replicas are wrong by up to 10^10 ms (four months), so coarse times differ too. */
const SKEW_EXPONENT_MAX = 10;

/** The observable state of a replica after a command. It must be the same on all replicas. */
export interface ObservedState {
  readonly rows: readonly StateRow[];
  /** True if the state may have more rows than were requested. */
  readonly isTruncated: boolean;
  readonly query: Uint8Array;
  /** The answer to `query`, or the error that it threw. */
  readonly answer: Uint8Array | MachineError;
  /** Null if no snapshot could be taken. */
  readonly snapshot: SnapshotDigest | null;
  /** The machine's own hash of its state, or null if it has none. */
  readonly stateHash: string | null;
}

interface SnapshotDigest {
  readonly bytes: number;
  readonly hash: number;
}

export class ObservedMachine {
  machine: StateMachine;
  /** The module that created `machine`. */
  release: SimulatedStateMachine;
  /** The index of the last command or migration that the state reflects. */
  index = 0;
  /** The time of that step, at which a definition's queries run, so that all replicas give one answer. */
  timeMs = EPOCH_MS;
  /** The index of the snapshot that the replica restored last, or null if it restored none. */
  restoredIndex: number | null = null;
  /** The snapshots that the node is still reading. */
  readonly openSnapshots = new Set<object>();
  /** The host-dependent functions that were called by code that every replica runs. */
  readonly hostCalls = new Set<string>();
  /** True if the most recent change of state called such a function. */
  hasJustCalledHost = false;
  /** The host-dependent functions that a definition's `apply` has called, which only a leader runs. */
  readonly leaderCalls = new Set<string>();
  readonly #seed: number;
  readonly #host: VirtualHost;
  #isLeading = false;

  /** @param origin the id of the node to create a machine for, or a fork of a machine of this release */
  constructor(
    release: SimulatedStateMachine,
    seed: number,
    rng: Rng,
    nowUs: () => number,
    origin?: number | StateMachine,
  ) {
    this.release = release;
    this.#seed = seed;
    let skewMs = rng.integer(-9, 9);
    for (let count = rng.integer(0, SKEW_EXPONENT_MAX - 1); count > 0; count -= 1) skewMs *= 10;
    this.#host = createVirtualHost(
      rng,
      () => nowUs() + skewMs * 1000,
      (caller) => {
        (this.#isLeading ? this.leaderCalls : this.hostCalls).add(caller);
        this.hasJustCalledHost = !this.#isLeading;
      },
    );
    this.machine =
      typeof origin === "object" ? origin : this.change(() => this.release.create(origin));
    this.#useVirtualClock();
  }

  #useVirtualClock(): void {
    if (!this.isDefined) return;
    const clock = () => ({ timeMs: this.timeMs, index: this.index, seed: this.#seed });
    (this.machine as DefinedReplica).useVirtualClock(clock);
  }

  /** True for a definition, and false for a byte-level machine. */
  get isDefined(): boolean {
    return this.release.versionsOf(this.machine) !== null;
  }

  /** The pending timers, or null for a byte-level machine. */
  get timers(): TimerQueue | null {
    return this.isDefined ? (this.machine as VersionedMachine).timers() : null;
  }

  /** Moves the state to another release. The nodes restart instead, so only a reference needs this. */
  changeRelease(release: SimulatedStateMachine): void {
    if (this.release === release) return;
    const next = this.change(() => release.create());
    this.change(() => {
      const restoring = next.restore(this.index);
      for (const chunk of this.machine.snapshot()) restoring.write(chunk);
      restoring.end();
    });
    [this.machine, this.release] = [next, release];
    this.#useVirtualClock();
  }

  migrate(version: number, context: ApplyContext): void {
    this.change(() => this.release.versionsOf(this.machine)?.migrate(version, false, context));
    [this.index, this.timeMs] = [context.index, context.timeMs];
  }

  /** Returns the machine's own hash, or null if it has none. */
  stateHash(): string | null {
    return this.read(() => {
      const hash = this.machine.stateHash?.() ?? null;
      const isSteps = typeof hash === "object" && hash !== null && "next" in hash;
      const value = isSteps ? runSteps(hash as Steps<number | Uint8Array>) : hash;
      return value instanceof Uint8Array ? value.join() : (value?.toString() ?? null);
    });
  }

  /** Begins a snapshot for a node, which reads its chunks while it applies further commands. */
  openSnapshot(): IterableIterator<Uint8Array> {
    const chunks = this.read(() => this.machine.snapshot());
    this.openSnapshots.add(chunks);
    const iterator: IterableIterator<Uint8Array> = {
      [Symbol.iterator]: () => iterator,
      next: () => {
        const step = this.read(() => chunks.next());
        if (step.done === true) this.openSnapshots.delete(chunks);
        return step;
      },
      return: () => {
        this.openSnapshots.delete(chunks);
        return chunks.return?.() ?? { done: true, value: undefined };
      },
    };
    return iterator;
  }

  /** Restores a snapshot. As on a real node, its chunks differ from those that were written. */
  restore(bytes: Uint8Array, snapshotIndex: number): void {
    this.change(() => {
      const restoring = this.machine.restore(snapshotIndex);
      const size = Math.ceil(bytes.length / RESTORE_CHUNK_COUNT);
      for (let at = 0; at < bytes.length; at += size) restoring.write(bytes.slice(at, at + size));
      restoring.end();
    });
  }

  /** Runs code that may change the state, with this replica's own clock and random numbers. */
  change<Value>(run: () => Value, isLeading = false): Value {
    [this.hasJustCalledHost, this.#isLeading] = [false, isLeading];
    return this.release.runOn(this.#host, run);
  }

  /**
   * Runs code that only reads the state. It gets the same clock and random numbers on all replicas,
   * because a query may depend on them.
   */
  read<Value>(run: (rng: Rng) => Value): Value {
    const rng = createRng(this.#seed, this.index);
    return this.release.runOn(
      createVirtualHost(rng, () => 0),
      () => run(rng),
    );
  }

  apply(command: Uint8Array, context: ApplyContext): Executed {
    const { index } = context;
    // Several replicas get the same context, and each must get the same random numbers.
    (context as EntryContext).rewind();
    const applied: CheckedApplied = this.change(() => {
      const steps = this.machine.applyInSteps?.(command, index, context) ?? null;
      return steps === null ? this.machine.apply(command, index, context) : runSteps(steps);
    }, this.isDefined);
    if (applied.invalid !== undefined) throw new TypeError(applied.invalid.problem);
    [this.index, this.timeMs] = [index, context.timeMs];
    return applied;
  }

  /** Makes the changes of a command that a leader has run. A mismatch shows in the state. */
  applyEffects(effects: Effects, { index, timeMs }: ApplyContext): void {
    this.change(() => (this.machine as VersionedMachine).applyEffects(effects));
    [this.index, this.timeMs] = [index, timeMs];
  }

  observe(): ObservedState {
    return this.read((rng) => {
      const query = this.release.generateQuery(rng);
      const rowsMax = this.isDefined ? DEFINED_ROWS_MAX : ROWS_MAX;
      const rows = this.machine.rows(rowsMax).map(({ key, value }) => ({ key, value }));
      return {
        rows,
        isTruncated: rows.length >= rowsMax,
        query,
        answer: this.#answer(query),
        stateHash: this.stateHash(),
        // A machine need not support two snapshots at the same time.
        snapshot: this.openSnapshots.size > 0 ? null : this.beginSnapshot()(),
      };
    });
  }

  /**
   * Begins a snapshot. Returns a function that reads its chunks, and hashes them without their boundaries, which are not part of the state.
   */
  beginSnapshot(): () => SnapshotDigest {
    const chunks = this.machine.snapshot();
    return () => {
      const all = concatenateBytes([...chunks]);
      return { bytes: all.length, hash: fingerprintOf(all) };
    };
  }

  #answer(query: Uint8Array): ObservedState["answer"] {
    try {
      return this.machine.query(query);
    } catch (error) {
      return classifyError(error);
    }
  }
}
