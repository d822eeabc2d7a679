/** Checks a ledger's replicas against the guarantees for state machines in docs/internals/safety.md. */
import { concatenateBytes } from "@raftarium/bytes";
import { readReplicaEntry } from "@raftarium/state-machine/replica";
import type { IndexRange, Replica, VersionedMachine } from "@raftarium/state-machine/replica";
import { runSteps, type Steps, type StateMachine } from "@raftarium/node";
import { decodeOutcome, decodeValue } from "@raftarium/state-machine";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import { Executions } from "@raftarium/machine-testing";
import type { RunContext } from "../clients/run-context.ts";
import type { ReplicaProcess, ClientChecks } from "../custom/hosted-machine.ts";
import { ledgerText, readLedger, type LedgerCommand, type Ledger } from "./ledger.ts";

interface Response {
  readonly id: number;
  readonly index: number;
  /** The amount that was booked, or null if the command definitely failed. */
  readonly amount: number | null;
  readonly leader: ReplicaProcess;
}

/** A command that a leader has run on its tip. */
interface Execution {
  readonly leader: Replica;
  /** The leader's `baseIndex`, which changes if its state is replaced. */
  readonly baseIndex: number;
  /** The fingerprint of the tip's snapshot after the command. */
  readonly fingerprint: number;
}

export class LedgerChecks implements ClientChecks {
  /** False as long as every release that has run gives the same states. */
  mayDiffer = false;
  readonly #run: RunContext;
  /** The index of the switch to cluster version 5, after which the log stores a definition's effects. */
  #effectsIndex = Infinity;
  /** The indexes of the switches that nodes have applied. */
  readonly #switchIndexes = new Set<number>();
  /** The nodes that have the confirmed state, by the index of a comparison. */
  readonly #majorities = new Map<number, ReadonlySet<number>>();
  readonly #executions = new Executions<Execution>();
  readonly #hashes = new Map<string, unknown>();
  readonly #states = new Map<unknown, string>();
  /** The nodes that had each state, by the index of a comparison. */
  readonly #holders = new Map<number, Map<string, Set<number>>>();
  readonly #responses: Response[] = [];
  readonly #failedIds: number[] = [];
  /** The commands of leaders that restored a snapshot before any comparison showed a difference. */
  readonly #uncompared: IndexRange[] = [];

  constructor(run: RunContext) {
    this.#run = run;
  }

  fail(explanation: string, ...nodeIds: number[]): void {
    this.#run.checker.report({ invariant: "state-machine safety", explanation, nodeIds });
  }

  /** Checks a definition's tips. It must be called before the node applies an entry. */
  watchEffects(nodeId: number, replica: Replica, onCommand: (timeMs: number) => void): void {
    const machine = replica.defined!;
    const [fork, applyEffects] = [machine.fork.bind(machine), machine.applyEffects.bind(machine)];
    const executions = this.#executions;
    machine.fork = function* () {
      const { baseIndex } = replica.verifier;
      const tip = yield* fork();
      const tag = (effects: string): string =>
        executions.tag(effects, { leader: replica, baseIndex, fingerprint: fingerprintState(tip) });
      const apply: VersionedMachine["apply"] = (command, index, context) => {
        onCommand(context!.timeMs);
        const executed = tip.apply(command, index, context);
        return { ...executed, effects: tag(executed.effects!) };
      };
      return { ...tip, apply, replaceTimer: (timer) => tag(tip.replaceTimer(timer)) };
    };
    machine.applyEffects = (tagged) => {
      const { execution, effects } = executions.read(tagged);
      const fits = applyEffects(effects);
      // The hashes compare the other replicas with the leader's.
      const isOwn =
        execution.leader === replica && execution.baseIndex === replica.verifier.baseIndex;
      if (isOwn && fingerprintState(machine) !== execution.fingerprint) {
        const { commandNumber } = replica.state;
        this.fail(
          `the effects of command number ${commandNumber} do not build the state of node ${nodeId}'s tip`,
          nodeId,
        );
      }
      return fits;
    };
    replica.listeners.add({
      onSwitched: (_version, index) => {
        this.#switchIndexes.add(index);
        if (replica.storesEffects) this.#effectsIndex = Math.min(this.#effectsIndex, index);
      },
      onTimer: (_index, key, _command, result) => {
        if (replica.storesEffects && replica.isRejection(result) && !replica.timers!.get(key))
          this.fail(`node ${nodeId} has dropped the timer "${key}", whose command threw`, nodeId);
      },
    });
  }

  watch({ nodeId, machine, replica, node }: ReplicaProcess): void {
    const { counts, log, rng } = this.#run;
    const stateHash = machine.stateHash!.bind(machine) as () => Steps<number>;
    machine.stateHash = () => {
      const hash = runSteps(stateHash());
      // A leader also hashes its state to compare it with its tip.
      const { own } = replica.verifier;
      this.#recordHash(nodeId, own.hash === 0 ? own.index : -replica.appliedIndex, machine, hash);
      return rng.happens(0.2) ? delayed(stateHash(), rng.integer(1, 50)) : hash;
    };
    const onDifference = (kind: string) => (index: number) => {
      counts.add(`replicas: ${kind}`);
      log?.(`node ${nodeId} reports a ${kind} from index ${index}`);
      if (!this.mayDiffer) this.fail(`node ${nodeId} reports a ${kind} of equal states`, nodeId);
    };
    replica.listeners.add({
      onDiverged: onDifference("divergence"),
      onTied: onDifference("tie"),
      onTimer: (_index, _key, _command, result) =>
        replica.isRejection(result) && counts.add("replicas: timer rejected"),
      onRepaired: () => counts.add("replicas: repair"),
      onDisputed: ({ firstIndex }) => onDifference("dispute")(firstIndex),
      onMigrationFailed: () => counts.add("replicas: migration failed at the switch"),
      onSwitched: (version) => version > 1 && counts.add("replicas: switch to a later version"),
    });
    const { disputes } = replica;
    const abandon = disputes.abandon.bind(disputes);
    disputes.abandon = (hadDiverged) => {
      const range = disputes.acknowledgedSinceRestore;
      if (this.mayDiffer && !hadDiverged && range !== null) this.#uncompared.push(range);
      abandon(hadDiverged);
    };
    const propose = node.propose.bind(node);
    node.propose = (bytes, ...callbacks) => {
      const entry = readReplicaEntry(bytes);
      if (entry.kind === "checkpoint" && entry.hashIndex > 0) {
        this.#checkMajority(nodeId, entry.hashIndex, node.configuration().voters);
      }
      propose(bytes, ...callbacks);
    };
    const { defined } = replica;
    if (defined === null) return;
    // This check needs the hashes and checkpoints above, which are recorded only for members.
    const fork = defined.fork.bind(defined);
    defined.fork = () => (this.#checkBase(nodeId, replica), fork());
  }

  readonly recordResult: ClientChecks["recordResult"] = (leader, command, applied) => {
    const { id } = decodeValue(command) as LedgerCommand;
    const outcome = decodeOutcome(applied.result);
    const amount = "value" in outcome ? (outcome.value as number) : null;
    if (amount !== null || applied.isConfirmed)
      this.#responses.push({ id, index: applied.index, amount, leader });
  };

  recordFailure(command: Uint8Array): void {
    this.#failedIds.push((decodeValue(command) as LedgerCommand).id);
  }

  expectQuery(): (answer: Uint8Array) => void {
    const last = this.#responses.findLast(({ amount }) => amount !== null);
    return (answer) => {
      if (last === undefined || (this.mayDiffer && last.index < this.#effectsIndex)) return;
      if ((decodeValue(answer) as Ledger).bookings.has(last.id)) return;
      this.fail(`a query misses command ${last.id}, which was acknowledged before the query began`);
    };
  }

  /** Checks the final state against everything that clients were told. */
  checkResponses(
    { nodeId, machine, replica }: ReplicaProcess,
    running: readonly ReplicaProcess[],
  ): void {
    const { bookings, migrationCount, duplicateId, notes, reminders, mails } = readLedger(machine);
    if (notes.violation !== undefined)
      this.fail(`node ${nodeId} has wrong notes: ${notes.violation}`, nodeId);
    const violation = reminders.violation ?? mails?.violation;
    if (violation !== undefined) this.fail(`on node ${nodeId}, ${violation}`, nodeId);
    if (duplicateId !== undefined)
      this.fail(`node ${nodeId} applied command ${duplicateId} twice`, nodeId);
    const failedId = this.#failedIds.find((id) => bookings.has(id));
    if (failedId !== undefined)
      this.fail(
        `command ${failedId} was reported as failed, but node ${nodeId} has booked it`,
        nodeId,
      );
    if (migrationCount > 1)
      this.fail(`node ${nodeId} ran one migration ${migrationCount} times`, nodeId);
    for (const { id, index, amount, leader } of this.#responses) {
      const found = bookings.get(id)?.amount ?? null;
      if (found === amount) continue;
      const { acknowledged, acknowledgedSinceRestore } = leader.replica.disputes;
      // The fault model excludes a faulty leader whose state is lost before it has reported its commands.
      const isLost = amount !== null && this.mayDiffer && !running.includes(leader);
      const excused = [
        ...replica.state.disputes,
        ...(amount === null ? [] : this.#uncompared),
        ...(isLost ? [acknowledged, acknowledgedSinceRestore] : []),
      ].filter((range) => range !== null);
      const isCovered = excused.some((each) => each.firstIndex <= index && index <= each.lastIndex);
      // Nothing excuses the loss of a command whose effects are in the log.
      if (isCovered && index < this.#effectsIndex) continue;
      return this.fail(
        `node ${leader.nodeId} reported command ${id} at index ${index} as ${amount ?? "failed"}, ` +
          `but node ${nodeId} has ${found ?? "no booking"}${isCovered ? "" : ", and reports no dispute for it"}`,
        nodeId,
      );
    }
  }

  #recordHash(nodeId: number, index: number, machine: StateMachine, hash: number): void {
    const text = ledgerText(machine);
    // States at different indexes are never compared, so their 32-bit hashes may collide.
    const key = `${index} ${hash}`;
    if ((this.#hashes.get(text) ?? hash) !== hash)
      this.fail("equal states have different hashes", nodeId);
    if ((this.#states.get(key) ?? text) !== text)
      this.fail("different states have equal hashes", nodeId);
    this.#hashes.set(text, hash);
    this.#states.set(key, text);
    const holders = this.#holders.get(index) ?? new Map<string, Set<number>>();
    this.#holders.set(
      index,
      holders.set(text, (holders.get(text) ?? new Set<number>()).add(nodeId)),
    );
  }

  #checkMajority(leaderId: number, index: number, voters: readonly number[]): void {
    const groups = [...(this.#holders.get(index)?.values() ?? [])];
    const majority = groups.find(
      (group) => 2 * voters.filter((id) => group.has(id)).length > voters.length,
    );
    if (majority === undefined) {
      const explanation = `node ${leaderId} confirms a state at index ${index} that no majority had`;
      return this.fail(explanation, leaderId);
    }
    this.#majorities.set(index, majority);
  }

  /** Checks that a majority has had a new tip's state since the last switch. */
  #checkBase(nodeId: number, { appliedIndex }: Replica): void {
    const switchIndex = Math.max(...[...this.#switchIndexes].filter((at) => at <= appliedIndex));
    const majorities = [...this.#majorities];
    if (majorities.some(([index, nodeIds]) => index >= switchIndex && nodeIds.has(nodeId))) return;
    this.fail(
      `node ${nodeId} makes a tip, although no majority has confirmed its state since the switch at index ${switchIndex}`,
      nodeId,
    );
  }
}

function fingerprintState(machine: StateMachine): number {
  return fingerprintOf(concatenateBytes([...machine.snapshot()]));
}

/** Pauses a hash after its first step, so that commands change the state that it is reading. */
function* delayed(hash: Steps<number>, count: number): Steps<number> {
  const first = hash.next();
  for (let left = count; left > 0; left -= 1) yield;
  return first.done === true ? first.value : yield* hash;
}
