/**
 * Checks the replicas of a user's state machine. A reference replica applies every command once and
 * never restores a snapshot. Each node's replica is compared with it after every command and every
 * restore, so a report names the first command at which replicas differ.
 */
import type { Invariant, InvariantChecker } from "@raftarium/checker";
import type { Applied, StateRow } from "@raftarium/node";
import type { FaultCounts } from "../base/fault-counts.ts";
import { createRng, type Rng } from "../base/rng.ts";
import { fingerprintOf } from "../base/trace-hash.ts";
import { messageOf, type SimulatedStateMachine } from "./machine.ts";
import { Replica, type Observed } from "./replica.ts";

/** The names under which a run counts the commands that the machine accepted and rejected. */
export const COMMAND_COUNTS = {
  accepted: "state machine: command accepted",
  rejected: "state machine: command rejected",
  restored: "state machine: snapshot restored",
} as const;

/** The label of the RNG for the replicas' clocks and random numbers. */
const HOSTS_LABEL = -1;

interface Step extends Observed {
  /** The command's result, or null after a restore. */
  readonly result: Uint8Array | null;
}

interface ReferenceStep extends Step {
  /** The command, or null for the initial state. */
  readonly command: Uint8Array | null;
  readonly number: number;
  readonly hasCalledHost: boolean;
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

  constructor(custom: SimulatedStateMachine, ports: Ports) {
    this.custom = custom;
    this.#ports = ports;
    this.#rng = createRng(ports.seed, HOSTS_LABEL);
    this.#reference = this.createReplica();
    this.#guard(
      null,
      () => "in its initial state",
      () => this.#recordReference(null, null),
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

  createReplica(): Replica {
    return new Replica(this.custom, this.#ports.seed, this.#rng.fork(0), this.#ports.nowUs);
  }

  /** Applies a committed command to a node's replica, and checks the outcome. */
  apply(nodeId: number, replica: Replica, command: Uint8Array, index: number): Applied<Uint8Array> {
    const applied = this.#guard(
      nodeId,
      () => `at ${this.#nameOf(index, command)}`,
      () => {
        if (!this.#steps.has(index)) this.#applyToReference(command, index);
        const outcome = replica.apply(command, index);
        this.#compare(nodeId, replica, { ...replica.observe(), result: outcome.result });
        return outcome;
      },
    );
    return applied ?? { result: new Uint8Array(), changes: [] };
  }

  /** Restores the snapshot of the state at `index` on a node's replica, and checks the outcome. */
  restore(nodeId: number, replica: Replica, index: number, restore: () => void): void {
    this.#ports.counts.add(COMMAND_COUNTS.restored);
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
      const explanation = `the state machine throws ${place()}, which would crash the node: ${messageOf(error)}`;
      this.#report("no crash of its own", nodeId, explanation);
      return null;
    }
  }

  /** Applies a command while a snapshot is open, which must not change that snapshot. */
  #applyToReference(command: Uint8Array, index: number): void {
    const reference = this.#reference;
    const before = this.#steps.get(reference.index)!.snapshot!;
    const finishSnapshot = reference.read(() => reference.beginSnapshot());
    const { result } = reference.apply(command, index);
    if (reference.read(finishSnapshot).hash !== before.hash) {
      const explanation =
        `a snapshot that was begun before ${this.#nameOf(index, command)} changes when that ` +
        "command is applied. A node reads the chunks later, so copy the state when the snapshot begins";
      this.#report("snapshot completeness", null, explanation);
    }
    this.#recordReference(command, result);
  }

  #recordReference(command: Uint8Array | null, result: Uint8Array | null): void {
    const reference = this.#reference;
    const { index, hasJustCalledHost: hasCalledHost } = reference;
    const number = this.#steps.size;
    this.#steps.set(index, { ...reference.observe(), result, command, number, hasCalledHost });
    if (result !== null) {
      const isRejected = this.custom.isRejection(result);
      this.#ports.counts.add(isRejected ? COMMAND_COUNTS.rejected : COMMAND_COUNTS.accepted);
    }
    const violation = reference.read(() => this.custom.checkInvariant(reference.machine));
    if (violation === null) return;
    const place = command === null ? "in the initial state" : `after ${this.#nameOf(index)}`;
    this.#report("application invariant", null, `the invariant fails ${place}: ${violation}`);
  }

  #compare(nodeId: number, replica: Replica, found: Step): void {
    const { index, restoredIndex } = replica;
    const expected = this.#steps.get(index)!;
    const difference = this.#differenceOf(found, expected);
    if (difference === null || this.#ports.checker.violations.length > 0) return;
    const start = `replicas first differ at ${this.#nameOf(index)}: ${difference(`node ${nodeId}`)}`;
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
        ? `The state machine is non-deterministic: it calls ${calls.join(" and ")}. Let the ` +
          "proposer put such values into the command"
        : "The state machine is non-deterministic: it depends on something besides its commands, " +
          "such as random IDs, I/O, or an outer variable, which is state missing from snapshots";
    this.#report("determinism", nodeId, `${start}. ${cause}`);
  }

  /** Returns true if a new replica reaches the reference's state at `index` without a snapshot. */
  #isRepeatable(index: number): boolean {
    const replica = this.createReplica();
    let result: Uint8Array | null = null;
    for (const [at, { command }] of this.#steps) {
      if (command !== null && at <= index) ({ result } = replica.apply(command, at));
    }
    return this.#differenceOf({ ...replica.observe(), result }, this.#steps.get(index)!) === null;
  }

  /** Returns a function that describes the most telling difference, or null if there is none. */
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

function formatDigest({ snapshot }: Observed): string {
  return `${snapshot?.bytes} bytes with the hash ${snapshot?.hash.toString(16)}`;
}
