/**
 * Gives some of a ledger's commands and timers a duration, for which they block the leader that runs
 * them. In the end it checks that such a command commits after at most a majority has run it.
 */
import { decodeValue, encodeValue } from "@raftarium/state-machine";
import type { Replica } from "@raftarium/state-machine/replica";
import { StateMachineService } from "@raftarium/protocol/machine";
import type { CustomMachineHost } from "@raftarium/sim-environment/base/environment";
import { createRng, type Rng } from "@raftarium/sim-environment/base/rng";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunContext } from "../clients/run-context.ts";
import { EmbeddedClients } from "../custom/embedded-clients.ts";
import type { HealedMembers } from "../custom/hosted-machine.ts";
import type { ReminderCommand } from "./ledger-reminders.ts";
import type { LedgerCommand } from "./ledger.ts";

/** The longest command that the manual promises to commit. */
const DURATION_US_MAX = 30_000_000;
/** No client's command has this id. It sets a reminder that is due after 500 ms. */
const CHECKED_ID = 1_000_004;

export class SlowCommands {
  readonly #rng: Rng;
  readonly #run: RunContext;
  readonly #electionUs: number;
  /** Chooses the slow ids, so that a command is slow at every leader. */
  readonly #seed: number;
  /** The fraction of the commands and timers that take up to three election timeouts. */
  #slowShare: number;
  #checked: { readonly isTimer: boolean; readonly durationUs: number } | null = null;
  /** The voters that have run the checked command. */
  readonly #runnerIds = new Set<number>();
  /** The number under which a node has applied it. */
  #checkedNumber = Infinity;
  /** The nodes that have its effects, from the log or from a snapshot. */
  readonly #appliedIds = new Set<number>();

  constructor(rng: Rng, run: RunContext) {
    this.#rng = rng;
    this.#run = run;
    this.#electionUs = run.swarm.electionTicksMax * run.swarm.tickUs;
    this.#seed = rng.integer(1, 2 ** 30);
    this.#slowShare = rng.pick([0, 0, 0.05, 0.3]);
  }

  stop(): void {
    this.#slowShare = 0;
  }

  /** Must be called before the node makes a tip. */
  watch({ nodeId, block }: CustomMachineHost, replica: Replica): void {
    const machine = replica.defined!;
    const fork = machine.fork.bind(machine);
    const spendTime = (bytes: Uint8Array): void => {
      const { id } = decodeValue(bytes) as LedgerCommand;
      if (this.#isChecked(bytes)) {
        this.#runnerIds.add(nodeId);
        block(this.#checked!.durationUs);
      } else if (createRng(this.#seed, id).happens(this.#slowShare)) {
        this.#run.counts.add("slow commands: run");
        block(this.#rng.integer(0, 3 * this.#electionUs));
      }
    };
    machine.fork = function* () {
      const tip = yield* fork();
      return { ...tip, apply: (...args) => (spendTime(args[0]), tip.apply(...args)) };
    };
    replica.listeners.add({
      onCommand: (number, bytes) => {
        if (!this.#isChecked(bytes)) return;
        this.#checkedNumber = number;
        this.#appliedIds.add(nodeId);
      },
      onRestored: () =>
        replica.state.commandNumber >= this.#checkedNumber && this.#appliedIds.add(nodeId),
    });
  }

  /** Runs one slow command or timer on the healed members, and then crashes their leader. */
  check(healed: HealedMembers): void {
    const { swarm, chain, counts, checker, log } = this.#run;
    const { voters, votersOutgoing } = chain.committed.configuration;
    const running = healed.members().filter(({ nodeId }) => voters.includes(nodeId));
    const majority = Math.floor(voters.length / 2) + 1;
    // Without these features, any voter can depose a leader. A bare majority cannot.
    const isPromised = swarm.preVote && swarm.checkQuorum !== false && votersOutgoing.length === 0;
    if (!isPromised || running.length <= majority) return;
    const rng = this.#rng;
    const durationUs = rng.happens(0.1) ? DURATION_US_MAX : rng.integer(1, 20) * this.#electionUs;
    const isTimer = rng.happens(0.5);
    const kind = isTimer ? "timer" : "command";
    const name = `a ${kind} of ${durationUs / 1000} ms`;
    log?.(`the healed members get ${name}`);
    this.#checked = { isTimer, durationUs };
    this.#propose(running, majority * durationUs);
    // A waiting copy replaces a blocked voter. The original then exits, with its caller and its tolerance.
    const hasMoved = (): boolean => running.some(({ isCopy }) => isCopy);
    const isOver = (): boolean =>
      hasMoved() || running.every(({ nodeId }) => this.#appliedIds.has(nodeId));
    if (!healed.expect(`${name} to commit`, isOver, majority * durationUs + 1_000_000)) return;
    if (hasMoved()) return counts.add("slow commands: blocked voter replaced by its copy");
    const { size } = this.#runnerIds;
    counts.add(`slow commands: ${kind} run by ${size} of ${voters.length} voters`);
    if (size > majority) {
      const explanation = `expected at most ${majority} voters to run ${name}, found ${size}`;
      return checker.report({ invariant: "progress", explanation, nodeIds: [...this.#runnerIds] });
    }
    const leader = running.find((process) => process.isLeader());
    leader?.pause();
    const isReplaced = (): boolean => running.some((each) => each !== leader && each.isLeader());
    healed.expect(`a failover of the usual speed after ${name}`, isReplaced, 0);
    leader?.resume();
  }

  #isChecked(bytes: Uint8Array): boolean {
    if (this.#checked === null) return false;
    const command = decodeValue(bytes) as LedgerCommand | ReminderCommand;
    return command.id === CHECKED_ID && "reminder" in command === this.#checked.isTimer;
  }

  /** Proposes the checked command as an embedding program does. */
  #propose(nodes: readonly VirtualProcess[], blockedUs: number): void {
    const message = { command: encodeValue({ id: CHECKED_ID, amount: 1 }) };
    const { propose: method } = StateMachineService.method;
    const request = { kind: "proposal", action: "propose", method, message } as const;
    const timeoutMs = (blockedUs + 100 * this.#electionUs) / 1000;
    new EmbeddedClients(this.#run, true).callPatiently(request, this.#rng.pick(nodes), timeoutMs);
  }
}
