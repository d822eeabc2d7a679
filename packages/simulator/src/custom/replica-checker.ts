/**
 * Checks the replicas of a user's state machine. A reference replica applies every command once and
 * never restores a snapshot. Each node's replica is compared with it after every command and every
 * restore, so a report names the first command at which replicas differ. A sequence, which is much
 * longer than a cluster's run, compares the states only at intervals.
 */
import { concatenateBytes } from "@raftarium/bytes";
import type { Invariant, InvariantChecker } from "@raftarium/checker";
import type { Applied, ApplyContext, StateRow } from "@raftarium/node";
import { encodeTimerCommand } from "@raftarium/state-machine";
import { capitalized } from "@raftarium/narration";
import type { FaultCounts } from "../base/fault-counts.ts";
import { createRng, type Rng } from "../base/rng.ts";
import { fingerprintOf } from "../base/trace-hash.ts";
import { adviceFor, classifyError, formatMachineError, type MachineViolation } from "./errors.ts";
import { EPOCH_MS, type MachineError, type SimulatedStateMachine } from "./machine.ts";
import { ObservedMachine, type ObservedState } from "./observed-machine.ts";
import { findRejectedTimers, type RejectedTimer } from "./pending-timers.ts";

/** The names under which a run counts the commands that the machine accepted and rejected. */
export const COMMAND_COUNTER_NAMES = {
  accepted: "state machine: command accepted",
  rejected: "state machine: command rejected",
  restored: "state machine: snapshot restored",
  upgraded: "state machine: upgrade completed",
  /** The prefix of the count of each distinct error. */
  error: "state machine: command threw ",
  /** The prefix of each check that was not possible, with its reason. */
  unchecked: "state machine: not checked: ",
} as const;

/** The label of the RNG for the replicas' clocks and random numbers. */
const HOSTS_LABEL = -1;
/** The number of distinct errors that one run counts. */
const ERRORS_MAX = 20;

const HOST_CALL_ADVICE =
  "Take the time and random numbers from apply's context, and use the UTC methods of Date";

interface Step extends ObservedState {
  /** The command's result, or null after a restore. */
  readonly result: Uint8Array | null;
}

interface ReferenceStep {
  readonly result: Uint8Array | null;
  /** Null if the state after this step was not observed. */
  state: ObservedState | null;
  /** Returns the name of the command, the migration or the initial state. */
  readonly name: () => string;
  readonly release: SimulatedStateMachine;
  readonly hasCalledHost: boolean;
  /** Repeats the step on another replica, and returns its result. */
  readonly run: (replica: ObservedMachine) => Uint8Array | null;
}

/** Is called before the reference replica applies a command, changes its release or migrates. */
export type StepListener = (
  step:
    | { readonly kind: "command"; readonly command: Uint8Array; readonly context: ApplyContext }
    | { readonly kind: "upgrade"; readonly context: ApplyContext | null },
) => void;

export interface ReplicaCheckerPorts {
  readonly seed: number;
  readonly checker: Pick<InvariantChecker, "report" | "violations">;
  readonly counts: FaultCounts;
  readonly nowUs: () => number;
  readonly onStep?: StepListener | undefined;
  /** The name of the compared replica in explanations. By default, it is named after its node. */
  readonly replicaName?: string;
  /** If true, the invariant is checked only once an upgrade is complete. */
  readonly skipsEarlierInvariant?: boolean;
  /** Replaces the default limit on the distinct errors that are counted. */
  readonly errorsMax?: number;
}

export class ReplicaChecker {
  readonly custom: SimulatedStateMachine;
  readonly #ports: ReplicaCheckerPorts;
  readonly #rng: Rng;
  readonly #reference: ObservedMachine;
  /** The reference replica's steps by log index, in log order. */
  readonly #steps = new Map<number, ReferenceStep>();
  commandCount = 0;
  /** The size of the reference replica's snapshot when its state was last observed. */
  stateBytes = 0;
  readonly #errors = new Set<string>();
  /** The context of the reference replica's last command or migration. */
  #lastContext: Omit<ApplyContext, "random"> = { index: 0, term: 1, timeMs: EPOCH_MS };

  constructor(custom: SimulatedStateMachine, ports: ReplicaCheckerPorts) {
    this.custom = custom;
    this.#ports = ports;
    this.#rng = createRng(ports.seed, HOSTS_LABEL);
    this.#reference = this.createReplica(custom.upgradeFrom ?? custom);
    if (custom.upgradeFrom?.generateCommandFromState && !custom.generateCommandFromState) {
      ports.counts.add(
        `${COMMAND_COUNTER_NAMES.unchecked}the new release with the commands of the earlier one's ` +
          "generateCommandFromState; give the new release that function too",
      );
    }
    this.guard(
      null,
      () => "in its initial state",
      () =>
        this.#recordReference(
          () => "the initial state",
          null,
          () => null,
        ),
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

  /** The release that the reference replica runs. */
  get release(): SimulatedStateMachine {
    return this.#reference.release;
  }

  /** The replica that applies every command first, and on which the invariant is checked. */
  get reference(): ObservedMachine {
    return this.#reference;
  }

  /** Returns the reference replica's result of a command, or null if it has none. */
  resultAt(index: number): Uint8Array | null {
    return this.#steps.get(index)?.result ?? null;
  }

  createReplica(release: SimulatedStateMachine): ObservedMachine {
    return new ObservedMachine(release, this.#ports.seed, this.#rng.fork(0), this.#ports.nowUs);
  }

  /** Gives the reference replica the new release, because the cluster has completed the upgrade. */
  completeUpgrade(context: ApplyContext | null = null): void {
    if (this.release === this.custom) return;
    this.#ports.onStep?.({ kind: "upgrade", context });
    const place = "when the new release restores the earlier one's state";
    this.guard(
      null,
      () => place,
      () => this.#checkTimersAcross(() => this.#reference.changeRelease(this.custom)),
    );
    this.#ports.counts.add(COMMAND_COUNTER_NAMES.upgraded);
  }

  /** Migrates a node's replica at a switch, and checks the outcome. */
  migrate(nodeId: number, replica: ObservedMachine, version: number, context: ApplyContext): void {
    const name = `the switch to version ${version} (log index ${context.index})`;
    const run = (each: ObservedMachine): null => {
      each.migrate(version, context);
      return null;
    };
    this.guard(
      nodeId,
      () => `at ${name}`,
      () => {
        if (!this.#steps.has(context.index)) {
          this.completeUpgrade(context);
          this.#lastContext = context;
          this.#checkTimersAcross(() => run(this.#reference));
          this.#recordReference(() => name, null, run);
        }
        this.#compare(nodeId, replica, { result: run(replica), ...replica.observe() });
      },
    );
  }

  /**
   * Reports a violation if the state machine called a host-dependent function, such as
   * `Date.now()`, even though the replicas have agreed so far.
   */
  checkHostCalls(): void {
    const calls = [...this.#reference.hostCalls];
    if (calls.length === 0 || this.#ports.checker.violations.length > 0) return;
    const [index] = [...this.#steps].find(([, step]) => step.hasCalledHost) ?? [];
    // Only the change of release has made the calls, in `restore`, whose outcome was compared.
    if (index === undefined) return;
    const explanation =
      `the state machine calls ${calls.join(" and ")}, first at ${this.#nameOf(index)}. The ` +
      `replicas agreed in this run, but would not on real hosts. ${HOST_CALL_ADVICE}`;
    this.#report("determinism", null, explanation);
  }

  /** Applies a committed command to a node's replica, and checks the outcome. */
  apply(
    nodeId: number,
    replica: ObservedMachine,
    command: Uint8Array,
    context: ApplyContext,
  ): Applied<Uint8Array> {
    const { index } = context;
    const applied = this.guard(
      nodeId,
      () => `at ${this.#nameOf(index, command)}`,
      () => {
        if (!this.#steps.has(index)) this.#applyToReference(command, context);
        const outcome = replica.apply(command, context);
        this.#compare(nodeId, replica, { ...replica.observe(), result: outcome.result });
        return outcome;
      },
    );
    return applied ?? { result: new Uint8Array(), changes: [] };
  }

  /**
   * Applies a new command like `apply`, but reads the whole state only if the results differ or the
   * machine has called a host-dependent function.
   */
  applyUnobserved(
    nodeId: number,
    replica: ObservedMachine,
    command: Uint8Array,
    context: ApplyContext,
  ): void {
    const reference = this.#reference;
    const number = this.commandCount + 1;
    const name = (): string => this.#formatName(number, context.index, command);
    const run = (each: ObservedMachine): Uint8Array => each.apply(command, context).result;
    this.guard(
      nodeId,
      () => `at ${name()}`,
      () => {
        this.#lastContext = context;
        const expected = run(reference);
        this.#recordReference(name, expected, run, false);
        this.commandCount += 1;
        const result = run(replica);
        const differs = replica.release === reference.release && !isSame(result, expected);
        if (differs || reference.hasJustCalledHost) {
          this.#compare(nodeId, replica, { ...replica.observe(), result });
        }
      },
    );
  }

  /** Compares the state of a replica that has applied every command. */
  compareState(nodeId: number, replica: ObservedMachine): void {
    this.guard(
      nodeId,
      () => `when its state is read after ${this.#nameOf(replica.index)}`,
      () => this.#compare(nodeId, replica, { ...replica.observe(), result: null }),
    );
  }

  /** Restores the snapshot of the state at `index` on a node's replica, and checks the outcome. */
  restore(
    nodeId: number,
    replica: ObservedMachine,
    snapshotIndex: number,
    bytes: Uint8Array,
  ): void {
    const index = [...this.#steps.keys()].findLast((each) => each <= snapshotIndex)!;
    this.#ports.counts.add(COMMAND_COUNTER_NAMES.restored);
    const place = (): string => `when it restores the snapshot taken after ${this.#nameOf(index)}`;
    this.guard(nodeId, place, () => {
      replica.restore(bytes, snapshotIndex);
      [replica.index, replica.restoredIndex] = [index, index];
      this.#compare(nodeId, replica, { ...replica.observe(), result: null });
    });
  }

  /** Reports an exception in the user's code as a violation, and then returns null. */
  guard<Value>(nodeId: number | null, place: () => string, run: () => Value): Value | null {
    try {
      return run();
    } catch (thrown) {
      const error = classifyError(thrown);
      const explanation = `the state machine throws ${place()}: ${formatMachineError(error)}`;
      this.#reportError(nodeId, explanation, error);
      return null;
    }
  }

  /** Upgrades the reference replica, and reports a pending timer that only the new code rejects. */
  #checkTimersAcross(upgrade: () => void): void {
    const before = this.#rejectedTimers();
    upgrade();
    const timer = this.#rejectedTimers().find(
      ({ key, command }) => !before.some((old) => old.key === key && old.command === command),
    );
    if (timer === undefined) return;
    const explanation =
      `the new version rejects the pending timer ${JSON.stringify(timer.key)}, \`${this.describe(encodeTimerCommand(timer))}\`, ` +
      `with ${formatMachineError(timer.error)}. Keep accepting its command, or let migrate replace or cancel ` +
      "the timers that context.timers() lists";
    this.#reportError(null, explanation, timer.error);
  }

  #rejectedTimers(): RejectedTimer[] {
    const reference = this.#reference;
    if (reference.timers?.first === undefined) return [];
    const copy = this.createReplica(reference.release);
    copy.restore(concatenateBytes([...reference.openSnapshot()]), reference.index);
    return findRejectedTimers(copy, this.#lastContext);
  }

  /** Applies a command while a snapshot is open, which must not change that snapshot. */
  #applyToReference(command: Uint8Array, context: ApplyContext): void {
    const { index } = context;
    const reference = this.#reference;
    // A node finishes its batch after a violation, but those commands are not part of the failure.
    if (this.#ports.checker.violations.length === 0)
      this.#ports.onStep?.({ kind: "command", command, context });
    const before = reference.read(() => reference.beginSnapshot()());
    const finishSnapshot = reference.read(() => reference.beginSnapshot());
    const run = (each: ObservedMachine): Uint8Array => each.apply(command, context).result;
    this.#lastContext = context;
    const result = run(reference);
    if (reference.read(finishSnapshot).hash !== before.hash) {
      const explanation =
        `a snapshot that was begun before ${this.#nameOf(index, command)} changes when that ` +
        "command is applied. A node reads the chunks later, so copy the state when the snapshot begins";
      this.#report("snapshot completeness", null, explanation);
    }
    const name = this.#nameOf(index, command);
    this.#recordReference(() => name, result, run);
    this.commandCount += 1;
  }

  #recordReference(
    name: () => string,
    result: Uint8Array | null,
    run: ReferenceStep["run"],
    isObserved = true,
  ): void {
    const reference = this.#reference;
    const { index, release, hasJustCalledHost: hasCalledHost } = reference;
    const state = isObserved ? this.#observeReference() : null;
    this.#steps.set(index, { state, result, name, release, hasCalledHost, run });
    if (result !== null) this.#countOutcome(index, result);
    if (release !== this.custom && this.#ports.skipsEarlierInvariant === true) return;
    const violation = reference.read(() =>
      release.checkInvariant(reference.machine, (reason) =>
        this.#countUnchecked(`the invariant, because ${reason}`),
      ),
    );
    if (violation === null) return;
    const place = index === 0 ? `in ${name()}` : `after ${name()}`;
    this.#report("application invariant", null, `the invariant fails ${place}: ${violation}`, {
      detail: violation,
    });
  }

  #observeReference(): ObservedState {
    const state = this.#reference.observe();
    this.stateBytes = state.snapshot!.bytes;
    const { answer } = state;
    if ("isBug" in answer && answer.isBug) {
      this.#countUnchecked(
        `queries that threw ${formatMachineError({ ...answer, text: kindOf(answer) })}; correct query, or export a generateQuery that suits it`,
      );
    }
    return state;
  }

  #countUnchecked(subject: string): void {
    if (this.release === this.custom)
      this.#ports.counts.add(COMMAND_COUNTER_NAMES.unchecked + subject);
  }

  #countOutcome(index: number, result: Uint8Array): void {
    const { counts } = this.#ports;
    const { release } = this.#reference;
    const rejection = release.rejectionOf(result);
    counts.add(
      rejection === null ? COMMAND_COUNTER_NAMES.accepted : COMMAND_COUNTER_NAMES.rejected,
    );
    if (rejection === null) return;
    const kind = kindOf(rejection);
    if (this.#errors.size < (this.#ports.errorsMax ?? ERRORS_MAX)) this.#errors.add(kind);
    counts.add(COMMAND_COUNTER_NAMES.error + (this.#errors.has(kind) ? kind : "other errors"));
    // The earlier release need not understand the commands of the new one.
    if (!rejection.isBug || release !== this.custom) return;
    const explanation =
      `${this.#nameOf(index)} fails with ${formatMachineError(rejection)}, which looks like a programming error. ` +
      adviceFor(rejection);
    this.#reportError(null, explanation, rejection);
  }

  #compare(nodeId: number, replica: ObservedMachine, found: Step): void {
    const { index, restoredIndex } = replica;
    const step = this.#steps.get(index)!;
    // Only a sequence has unobserved steps, and its replicas never lag behind the reference.
    step.state ??= this.#observeReference();
    const expected = { ...step, ...step.state };
    // Two releases may return different command results and query answers, as long as their states
    // are the same.
    const isMixed = replica.release !== expected.release;
    // After an upgrade, equal states may also differ in the order of their fields.
    const isEqual = found.stateHash !== null && found.stateHash === expected.stateHash;
    if (isEqual && this.custom.upgradeFrom !== undefined) return;
    const { result, query, answer } = expected;
    const compared = isMixed ? { ...found, result: found.result && result, query, answer } : found;
    const difference = this.#differenceOf(compared, expected);
    if (difference === null || this.#ports.checker.violations.length > 0) return;
    const { replicaName = `node ${nodeId}` } = this.#ports;
    const isFirst = [...this.#steps.values()].every(({ state }) => state !== null);
    const start = `replicas ${isFirst ? "first " : ""}differ at ${this.#nameOf(index)}: ${difference(replicaName)}`;
    const exhaustion = this.#exhaustionOf(compared, expected);
    if (exhaustion !== undefined) return this.#report("determinism", nodeId, start, { exhaustion });
    if (isMixed && replica.hostCalls.size === 0) {
      const cause =
        `${capitalized(replicaName)} already runs the new release, which changes what the version in force does. ` +
        "Raise the version, and keep the earlier definition unchanged as `previous`";
      return this.#report("determinism", nodeId, `${start}. ${cause}`);
    }
    const isChance = found.result !== null && (replica.hasJustCalledHost || expected.hasCalledHost);
    if (restoredIndex !== null && !isChance && this.#isRepeatable(index, expected)) {
      const taken = restoredIndex === index ? "this command" : this.#nameOf(restoredIndex);
      const cause =
        `${capitalized(replicaName)} restored the snapshot taken after ${taken}, so state is missing from snapshots, ` +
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

  /** Names the exhausted resource if that is why the results or the answers differ. */
  #exhaustionOf(found: Step, expected: Step): string | undefined {
    const resultsDiffer = found.result !== null && !isSame(found.result, expected.result!);
    const [own, other] = [found, expected].map(({ result, answer }) => {
      if (resultsDiffer) return this.custom.rejectionOf(result!)?.exhaustion;
      return "text" in answer ? answer.exhaustion : undefined;
    });
    return own === other ? undefined : (own ?? other);
  }

  /** Returns true if a new replica reaches the reference's state at `index` without a snapshot. */
  #isRepeatable(index: number, expected: Step): boolean {
    const replica = this.createReplica(this.#steps.get(0)!.release);
    let result: Uint8Array | null = null;
    for (const [at, { release, run }] of this.#steps) {
      if (at > index) break;
      replica.changeRelease(release);
      result = run(replica);
    }
    return this.#differenceOf({ ...replica.observe(), result }, expected) === null;
  }

  /**
   * Returns a function that describes the most informative difference, or null if there is none.
   */
  #differenceOf(found: Step, expected: Step): ((node: string) => string) | null {
    const format = (value: Uint8Array | MachineError): string =>
      "text" in value ? `the error "${value.text}"` : this.custom.formatResult(value);
    if (found.result !== null && !isSame(found.result, expected.result!)) {
      return contrast("the result", format(found.result), format(expected.result!));
    }
    const digests = digestDifferenceOf(found, expected);
    // Equal states may list different rows if our limit, or one of the machine, cuts off the list.
    const isAbsenceEvidence =
      found.rows.length !== expected.rows.length || (digests !== null && !found.isTruncated);
    const row = firstDifferentRow(found.rows, expected.rows, isAbsenceEvidence);
    if (row !== null) return contrast(`the row ${row[0]}`, row[1], row[2]);
    if (!isSame(found.answer, expected.answer)) {
      const query = found.query.length === 0 ? "the empty query" : format(found.query);
      return contrast(`the answer to ${query}`, format(found.answer), format(expected.answer));
    }
    return digests;
  }

  /** Names a command by its number, its log index and its description. */
  #nameOf(index: number, command?: Uint8Array): string {
    return (
      this.#steps.get(index)?.name() ?? this.#formatName(this.commandCount + 1, index, command!)
    );
  }

  #formatName(number: number, index: number, command: Uint8Array): string {
    return `command ${number} (log index ${index}), \`${this.describe(command)}\``;
  }

  #reportError(
    nodeId: number | null,
    explanation: string,
    { text, exhaustion }: MachineError,
  ): void {
    this.#report("no crash of its own", nodeId, explanation, { detail: text, exhaustion });
  }

  #report(
    invariant: Invariant,
    nodeId: number | null,
    explanation: string,
    fields?: Pick<MachineViolation, "detail" | "exhaustion">,
  ): void {
    this.#ports.checker.report({
      invariant,
      explanation,
      nodeIds: nodeId === null ? [] : [nodeId],
      ...fields,
    });
  }
}

function contrast(subject: string, own: string, other: string): (node: string) => string {
  return (node) => `${subject} is ${own} on ${node}, but ${other} on another replica`;
}

/** Compares the machine's own hashes, or else the snapshots. */
function digestDifferenceOf(found: Step, expected: Step): ((node: string) => string) | null {
  if (found.stateHash !== null && expected.stateHash !== null) {
    const isEqual = found.stateHash === expected.stateHash;
    return isEqual ? null : contrast("the state's hash", found.stateHash, expected.stateHash);
  }
  if (found.snapshot === null || found.snapshot.hash === expected.snapshot!.hash) return null;
  return contrast("the snapshot", formatDigest(found), formatDigest(expected));
}

/** Errors that differ only in an id or an amount count as one. */
function kindOf({ text }: MachineError): string {
  return text.replaceAll(/\d+/g, "N").slice(0, 120);
}

function isSame(left: Uint8Array | MachineError, right: Uint8Array | MachineError): boolean {
  if ("text" in left || "text" in right)
    return "text" in left && "text" in right && left.text === right.text;
  return fingerprintOf(left) === fingerprintOf(right);
}

function firstDifferentRow(
  found: readonly StateRow[],
  expected: readonly StateRow[],
  includesAbsent: boolean,
): readonly [key: string, found: string, expected: string] | null {
  const [own, other] = [found, expected].map(
    (rows) => new Map(rows.map(({ key, value }) => [key, value])),
  ) as [Map<string, string>, Map<string, string>];
  const key = [...other.keys(), ...own.keys()]
    .filter((each) => includesAbsent || (own.has(each) && other.has(each)))
    .find((each) => own.get(each) !== other.get(each));
  return key === undefined ? null : [key, own.get(key) ?? "absent", other.get(key) ?? "absent"];
}

function formatDigest({ snapshot }: ObservedState): string {
  return `${snapshot?.bytes} bytes with the hash ${snapshot?.hash.toString(16)}`;
}
