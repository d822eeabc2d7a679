/**
 * Checks the replicas of a user's state machine. A reference replica applies every command once and
 * never restores a snapshot. Each node's replica is compared with it after every command and every
 * restore, so a report names the first command at which replicas differ.
 */
import type { Invariant, InvariantChecker } from "@raftarium/checker";
import { EntryContext, type Applied, type StateRow } from "@raftarium/node";
import type { FaultCounts } from "../base/fault-counts.ts";
import { createRng, type Rng } from "../base/rng.ts";
import { fingerprintOf } from "../base/trace-hash.ts";
import { EPOCH_MS, formatThrownValue, type SimulatedStateMachine } from "./machine.ts";
import { MigrationError, Replica, type ObservedState } from "./replica.ts";

/** The names under which a run counts the commands that the machine accepted and rejected. */
export const COMMAND_COUNTER_NAMES = {
  accepted: "state machine: command accepted",
  rejected: "state machine: command rejected",
  restored: "state machine: snapshot restored",
  upgraded: "state machine: upgrade completed",
  /** The prefix of the count of each distinct error. */
  error: "state machine: command threw ",
} as const;

/** The label of the RNG for the replicas' clocks and random numbers. */
const HOSTS_LABEL = -1;
/** The label of the RNG for the leader's clock and the schedule of an upgrade. */
const CLUSTER_LABEL = -2;
/** The leader's clock sometimes jumps by up to 10^8 ms (a day), so that long timeouts expire too. */
const JUMP_EXPONENT_MAX = 8;
const JUMP_PROBABILITY = 0.05;
const SWITCH_INDEXES = [5, 60] as const;
/** The number of distinct errors that one run counts. */
const ERRORS_MAX = 20;

const HOST_CALL_ADVICE =
  "Take the time and random numbers from apply's context, and use the UTC methods of Date";

interface Step extends ObservedState {
  /** The command's result, or null after a restore. */
  readonly result: Uint8Array | null;
}

interface ReferenceStep extends Step {
  /** The command, or null for the initial state. */
  readonly command: Uint8Array | null;
  readonly number: number;
  readonly hasCalledHost: boolean;
  readonly timeMs: number;
}

interface Ports {
  readonly seed: number;
  readonly checker: InvariantChecker;
  readonly counts: FaultCounts;
  readonly nowUs: () => number;
}

export class ReplicaChecker {
  readonly custom: SimulatedStateMachine;
  readonly #ports: Ports;
  readonly #rng: Rng;
  readonly #reference: Replica;
  /** The reference replica's steps by log index, in log order. */
  readonly #steps = new Map<number, ReferenceStep>();
  readonly #clusterRng: Rng;
  /** The index from which the new release's version is in force, or 0 without an upgrade. */
  readonly #switchIndex: number;
  #jumpedMs = 0;
  #isVersionRaised: boolean | null = null;
  readonly #errors = new Set<string>();

  constructor(custom: SimulatedStateMachine, ports: Ports) {
    this.custom = custom;
    this.#ports = ports;
    this.#rng = createRng(ports.seed, HOSTS_LABEL);
    this.#clusterRng = createRng(ports.seed, CLUSTER_LABEL);
    this.#switchIndex = custom.upgradeFrom ? this.#clusterRng.integer(...SWITCH_INDEXES) : 0;
    this.#reference = this.createReplica(this.#switchIndex);
    this.#guard(
      null,
      () => "in its initial state",
      () => this.#recordReference(null, null, EPOCH_MS),
    );
  }

  /** Describes a command. Like a real node, it tolerates a `describe` that throws. */
  describe(command: Uint8Array): string {
    try {
      return this.#reference.read(() => this.#reference.machine.describe(command));
    } catch {
      return `${command.length} bytes`;
    }
  }

  /** @param restartIndex the index at which the replica is upgraded; by default, a random one */
  createReplica(restartIndex = this.#randomRestartIndex()): Replica {
    const upgrade = { restartIndex, switchIndex: this.#switchIndex };
    return new Replica(
      this.custom,
      this.#ports.seed,
      this.#rng.fork(0),
      this.#ports.nowUs,
      upgrade,
    );
  }

  #randomRestartIndex(): number {
    const rng = this.#clusterRng;
    return this.#switchIndex === 0 || rng.happens(0.3) ? 0 : rng.integer(0, this.#switchIndex);
  }

  /**
   * Generates a command. While the reference replica runs the earlier release, commands of the new
   * release are generated only if the upgrade does not raise the state machine's version.
   */
  generateCommand(rng: Rng): Uint8Array {
    const { custom } = this;
    const { release, machine } = this.#reference;
    if (release === custom) return custom.generateCommand(rng);
    this.#isVersionRaised ??=
      (custom.versionsOf(custom.create())?.latest ?? 1) >
      (release.versionsOf(machine)?.latest ?? 1);
    return (this.#isVersionRaised || rng.happens(0.5) ? release : custom).generateCommand(rng);
  }

  /**
   * Reports a violation if the state machine called a host-dependent function, such as
   * `Date.now()`, even though the replicas have agreed so far.
   */
  checkHostCalls(): void {
    const calls = [...this.#reference.hostCalls];
    if (calls.length === 0 || this.#ports.checker.violations.length > 0) return;
    const [index] = [...this.#steps].find(([, step]) => step.hasCalledHost)!;
    const explanation =
      `the state machine calls ${calls.join(" and ")}, first at ${this.#nameOf(index)}. The ` +
      `replicas agreed in this run, but would not on real hosts. ${HOST_CALL_ADVICE}`;
    this.#report("determinism", null, explanation);
  }

  #contextAt(index: number, timeMs = this.#steps.get(index)!.timeMs): EntryContext {
    const { checker, seed } = this.#ports;
    return new EntryContext(index, checker.committedTerm(index), timeMs, Math.abs(seed) % 2 ** 47);
  }

  /** Applies a committed command to a node's replica, and checks the outcome. */
  apply(nodeId: number, replica: Replica, command: Uint8Array, index: number): Applied<Uint8Array> {
    const applied = this.#guard(
      nodeId,
      () => `at ${this.#nameOf(index, command)}`,
      () => {
        if (!this.#steps.has(index)) this.#applyToReference(command, index);
        const outcome = replica.apply(command, this.#contextAt(index));
        this.#compare(nodeId, replica, { ...replica.observe(), result: outcome.result });
        return outcome;
      },
    );
    return applied ?? { result: new Uint8Array(), changes: [] };
  }

  /** Restores the snapshot of the state at `index` on a node's replica, and checks the outcome. */
  restore(nodeId: number, replica: Replica, index: number, restore: () => void): void {
    this.#ports.counts.add(COMMAND_COUNTER_NAMES.restored);
    const place = (): string => `when it restores the snapshot taken after ${this.#nameOf(index)}`;
    this.#guard(nodeId, place, () => {
      restore();
      this.#compare(nodeId, replica, { ...replica.observe(), result: null });
    });
  }

  /** Reports an exception in the user's code as a violation, and then returns null. */
  #guard<Value>(nodeId: number | null, place: () => string, run: () => Value) {
    try {
      return run();
    } catch (error) {
      const explanation =
        error instanceof MigrationError
          ? error.message
          : `the state machine throws ${place()}, which would crash the node: ${formatThrownValue(error)}`;
      this.#report("no crash of its own", nodeId, explanation);
      return null;
    }
  }

  /** Applies a command while a snapshot is open, which must not change that snapshot. */
  #applyToReference(command: Uint8Array, index: number): void {
    const reference = this.#reference;
    const before = this.#steps.get(reference.index)!.snapshot!;
    const finishSnapshot = reference.read(() => reference.beginSnapshot());
    const rng = this.#clusterRng;
    if (rng.happens(JUMP_PROBABILITY))
      this.#jumpedMs += Number(`1e${rng.integer(1, JUMP_EXPONENT_MAX)}`);
    const timeMs = EPOCH_MS + Math.floor(this.#ports.nowUs() / 1000) + this.#jumpedMs;
    const { release } = reference;
    const { result } = reference.apply(command, this.#contextAt(index, timeMs));
    if (release !== reference.release) this.#ports.counts.add(COMMAND_COUNTER_NAMES.upgraded);
    if (reference.read(finishSnapshot).hash !== before.hash) {
      const explanation =
        `a snapshot that was begun before ${this.#nameOf(index, command)} changes when that ` +
        "command is applied. A node reads the chunks later, so copy the state when the snapshot begins";
      this.#report("snapshot completeness", null, explanation);
    }
    this.#recordReference(command, result, timeMs);
  }

  #recordReference(command: Uint8Array | null, result: Uint8Array | null, timeMs: number): void {
    const reference = this.#reference;
    const { index, hasJustCalledHost: hasCalledHost } = reference;
    const number = this.#steps.size;
    this.#steps.set(index, {
      ...reference.observe(),
      result,
      command,
      number,
      hasCalledHost,
      timeMs,
    });
    if (result !== null) this.#countOutcome(index, result);
    const violation = reference.read(() => reference.release.checkInvariant(reference.machine));
    if (violation === null) return;
    const place = command === null ? "in the initial state" : `after ${this.#nameOf(index)}`;
    this.#report("application invariant", null, `the invariant fails ${place}: ${violation}`);
  }

  #countOutcome(index: number, result: Uint8Array): void {
    const { counts } = this.#ports;
    const { release } = this.#reference;
    const rejection = release.rejectionOf(result);
    counts.add(
      rejection === null ? COMMAND_COUNTER_NAMES.accepted : COMMAND_COUNTER_NAMES.rejected,
    );
    if (rejection === null) return;
    // Errors that differ only in an id or an amount count as one.
    const kind = rejection.text.replaceAll(/\d+/g, "N").slice(0, 120);
    if (this.#errors.size < ERRORS_MAX) this.#errors.add(kind);
    counts.add(COMMAND_COUNTER_NAMES.error + (this.#errors.has(kind) ? kind : "other errors"));
    // The earlier release need not understand the commands of the new one.
    if (!rejection.isBug || release !== this.custom) return;
    const explanation =
      `${this.#nameOf(index)} fails with ${rejection.text}, which looks like a programming error. ` +
      "To reject a command on purpose, check it and throw an error of your own";
    this.#report("no crash of its own", null, explanation);
  }

  #compare(nodeId: number, replica: Replica, found: Step): void {
    const { index, restoredIndex } = replica;
    const expected = this.#steps.get(index)!;
    // Two releases may return different command results and query answers, as long as their states
    // are the same.
    const isMixed = replica.release === this.custom && index < this.#switchIndex;
    const { result, query, answer } = expected;
    const compared = isMixed ? { ...found, result: found.result && result, query, answer } : found;
    const difference = this.#differenceOf(compared, expected);
    if (difference === null || this.#ports.checker.violations.length > 0) return;
    const start = `replicas first differ at ${this.#nameOf(index)}: ${difference(`node ${nodeId}`)}`;
    if (isMixed && replica.hostCalls.size === 0) {
      const cause =
        `Node ${nodeId} already runs the new release, which changes what the version in force does. ` +
        "Raise the version, and keep the earlier definition unchanged as `previous`";
      return this.#report("determinism", nodeId, `${start}. ${cause}`);
    }
    const isChance = found.result !== null && (replica.hasJustCalledHost || expected.hasCalledHost);
    if (restoredIndex !== null && !isChance && this.#isRepeatable(index)) {
      const taken = restoredIndex === index ? "this command" : this.#nameOf(restoredIndex);
      const cause =
        `Node ${nodeId} restored the snapshot taken after ${taken}, so state is missing from snapshots, ` +
        "or `restore` does not replace all of it";
      return this.#report("snapshot completeness", nodeId, `${start}. ${cause}`);
    }
    const calls = [...new Set([...this.#reference.hostCalls, ...replica.hostCalls])];
    const cause =
      calls.length > 0
        ? `The state machine is non-deterministic: it calls ${calls.join(" and ")}. ${HOST_CALL_ADVICE}`
        : "The state machine is non-deterministic: it depends on something besides its commands, " +
          "such as random IDs, I/O, or an outer variable, which is state missing from snapshots";
    this.#report("determinism", nodeId, `${start}. ${cause}`);
  }

  /** Returns true if a new replica reaches the reference's state at `index` without a snapshot. */
  #isRepeatable(index: number): boolean {
    const replica = this.createReplica(this.#switchIndex);
    let result: Uint8Array | null = null;
    for (const [at, { command }] of this.#steps) {
      if (command !== null && at <= index)
        ({ result } = replica.apply(command, this.#contextAt(at)));
    }
    return this.#differenceOf({ ...replica.observe(), result }, this.#steps.get(index)!) === null;
  }

  /**
   * Returns a function that describes the most informative difference, or null if there is none.
   */
  #differenceOf(found: Step, expected: Step): ((node: string) => string) | null {
    const format = (value: Uint8Array | string): string =>
      typeof value === "string" ? `the error "${value}"` : this.custom.formatResult(value);
    if (found.result !== null && !isSame(found.result, expected.result!)) {
      return contrast("the result", format(found.result), format(expected.result!));
    }
    const row = firstDifferentRow(found.rows, expected.rows);
    if (row !== null) return contrast(`the row ${row[0]}`, row[1], row[2]);
    if (!isSame(found.answer, expected.answer)) {
      const query = found.query.length === 0 ? "the empty query" : format(found.query);
      return contrast(`the answer to ${query}`, format(found.answer), format(expected.answer));
    }
    if (found.snapshot === null || found.snapshot.hash === expected.snapshot!.hash) return null;
    return contrast("the snapshot", formatDigest(found), formatDigest(expected));
  }

  /** Names a command by its number, its log index and its description. */
  #nameOf(index: number, command = this.#steps.get(index)?.command ?? null): string {
    if (command === null) return "the initial state";
    const number = this.#steps.get(index)?.number ?? this.#steps.size;
    return `command ${number} (log index ${index}), \`${this.describe(command)}\``;
  }

  #report(invariant: Invariant, nodeId: number | null, explanation: string): void {
    this.#ports.checker.report({
      invariant,
      explanation,
      nodeIds: nodeId === null ? [] : [nodeId],
    });
  }
}

function contrast(subject: string, own: string, other: string): (node: string) => string {
  return (node) => `${subject} is ${own} on ${node}, but ${other} on another replica`;
}

function isSame(left: Uint8Array | string, right: Uint8Array | string): boolean {
  if (typeof left === "string" || typeof right === "string") return left === right;
  return fingerprintOf(left) === fingerprintOf(right);
}

function firstDifferentRow(
  found: readonly StateRow[],
  expected: readonly StateRow[],
): readonly [key: string, found: string, expected: string] | null {
  const [own, other] = [found, expected].map(
    (rows) => new Map(rows.map(({ key, value }) => [key, value])),
  ) as [Map<string, string>, Map<string, string>];
  const key = [...other.keys(), ...own.keys()].find((each) => own.get(each) !== other.get(each));
  return key === undefined ? null : [key, own.get(key) ?? "absent", other.get(key) ?? "absent"];
}

function formatDigest({ snapshot }: ObservedState): string {
  return `${snapshot?.bytes} bytes with the hash ${snapshot?.hash.toString(16)}`;
}
