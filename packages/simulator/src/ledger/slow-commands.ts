/**
 * Gives some of a ledger's commands and timers a duration, for which they block the leader that runs
 * them. In the end it checks that such a command commits after at most a majority has run it, and that
 * neither a periodic one nor a pause has lasting effects.
 */
import type { EntryContext } from "@raftarium/node";
import { decodeValue, type Timer, type TimerQueue } from "@raftarium/state-machine";
import type { Replica } from "@raftarium/state-machine/replica";
import type { CustomMachineHost } from "@raftarium/sim-environment/base/environment";
import { createRng, type Rng } from "@raftarium/sim-environment/base/rng";
import type { RunContext } from "../clients/run-context.ts";
import type { HealedVoters } from "./healed-voters.ts";
import { PERIODIC_ID, PERIODIC_KEY, type ReminderCommand } from "./ledger-reminders.ts";
import type { LedgerCommand } from "./ledger.ts";

/** The longest command that the manual promises to commit. */
const DURATION_US_MAX = 30_000_000;
/** In a run with slow commands, the others take up to this long, so that a turn has several. */
const BRIEF_US_MAX = 4000;
/**
 * The duration of one step of a leader's copy. A real step takes a few milliseconds. A heartbeat waits for up to
 * two steps, so steps as long as a simulated tick would depose every leader before its copy ends.
 */
const COPY_STEP_US = 50_000;
/** No client's command has this id. It sets a reminder that is due after 500 ms. */
const CHECKED_ID = 1_000_004;
/** The first leader that runs this command is paused inside it. */
const PAUSED_ID = 1_000_005;
/** The ids from this one belong to the proposals that compete with the periodic timer. */
const COMPETING_ID = 1_000_010;
/** For each two voters, the manual lets a pause delay a failover during this time and four election timeouts. */
const RETRY_US = 5_000_000;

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
  /** The commands of those runs. A timer that has undone the command that set it returns with another. */
  readonly #runCommands = new Set<string>();
  /** The number under which a node has applied it. */
  #checkedNumber = Infinity;
  /** The nodes that have its effects, from the log or from a snapshot. */
  readonly #appliedIds = new Set<number>();
  /** The duration of the copy that a new leader makes. */
  #copyUs = 0;
  #periodic = { durationUs: 0, runCount: 0 };
  /** True once the periodic timer is committed. An earlier slow firing could undo the command that sets it. */
  #hasPeriodicTimer = false;
  /** The duration of the pause inside the next run of its command. */
  #pauseUs = 0;
  /** How far the leader's clock was ahead of `timeMs` when a command began, by its id and its `timeMs`. */
  readonly #leadsUs = new Map<string, number>();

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
    let turn = { startUs: 0, spentUs: 0 };
    const spendTime = (bytes: Uint8Array, context: EntryContext, timers: TimerQueue): void => {
      const command = decodeValue(bytes) as LedgerCommand;
      const { id } = command;
      const isTimer = "reminder" in command;
      const { timeMs, timerKey } = context;
      const startUs = this.#run.timeline.nowUs();
      if (startUs !== turn.startUs) turn = { startUs, spentUs: 0 };
      if (timerKey === undefined) this.#leadsUs.set(`${id} ${timeMs}`, turn.spentUs);
      else if (isTimer) this.#checkNotEarly(nodeId, id, timers.get(timerKey)!, timeMs);
      const durationUs = this.#chooseDuration(nodeId, bytes, id, isTimer);
      turn.spentUs += durationUs;
      if (durationUs > 0) block(durationUs);
    };
    const copyUs = (): number => this.#copyUs;
    machine.fork = function* () {
      const tip = yield* fork();
      for (let leftUs = copyUs(); leftUs > 0; leftUs -= COPY_STEP_US) {
        block(COPY_STEP_US);
        yield;
      }
      const apply: typeof tip.apply = (bytes, index, context) => {
        spendTime(bytes, context as EntryContext, tip.timers());
        return tip.apply(bytes, index, context);
      };
      return { ...tip, apply };
    };
    replica.listeners.add({
      onCommand: (number, bytes) => {
        this.#hasPeriodicTimer ||= replica.timers?.get(PERIODIC_KEY) !== undefined;
        if (!this.#isChecked(bytes)) return;
        this.#checkedNumber = number;
        this.#appliedIds.add(nodeId);
      },
      onRestored: () =>
        replica.state.commandNumber >= this.#checkedNumber && this.#appliedIds.add(nodeId),
    });
  }

  /** Runs one slow command or timer, and then fails the leader. Returns false if no further check may follow. */
  checkCommit(voters: HealedVoters): boolean {
    const { swarm, counts } = this.#run;
    const { running, majority, count } = voters;
    const rng = this.#rng;
    const durationUs = rng.happens(0.1) ? DURATION_US_MAX : rng.integer(1, 20) * this.#electionUs;
    const isTimer = rng.happens(0.5);
    const kind = isTimer ? "timer" : "command";
    const name = `a ${kind} of ${durationUs / 1000} ms`;
    this.#run.log?.(`the healed members get ${name}`);
    this.#checked = { isTimer, durationUs };
    // This copy outlasts the time after which a successor returns the leadership to a preferred voter.
    if (swarm.priorities) this.#copyUs = 15 * this.#electionUs;
    const blockedUs = majority * (durationUs + 2 * this.#copyUs);
    voters.propose(CHECKED_ID, rng.pick(running), blockedUs + 100 * this.#electionUs);
    const isApplied = (): boolean => running.every(({ nodeId }) => this.#appliedIds.has(nodeId));
    if (!voters.expect(`${name} to commit`, isApplied, blockedUs + 1_000_000)) return false;
    this.#copyUs = 0;
    const { size } = this.#runnerIds;
    counts.add(`slow commands: ${kind} run by ${size} of ${count} voters`);
    if (this.#runCommands.size > 1 && !this.#waitForRetries(voters)) return false;
    if (size <= majority) return voters.expectFailover(name);
    voters.fail(`expected at most ${majority} voters to run ${name}, found ${size}`);
    return false;
  }

  /** Pauses a leader inside a command whose caller gives up, and later fails the next leader. */
  checkPause(voters: HealedVoters): void {
    // Twice this pause exceeds the bound for a failover.
    this.#pauseUs = 12 * this.#electionUs;
    if (!voters.wait(this.#electionUs)) return;
    const { leader } = voters;
    if (leader === undefined) return;
    voters.propose(PAUSED_ID, leader, this.#electionUs);
    if (!this.#waitForRetries(voters, this.#pauseUs)) return;
    if (voters.expectFailover("a pause inside a command"))
      this.#run.counts.add("slow commands: failover after a pause");
  }

  /** Starts a slow timer that is always due, and checks that the proposals of each voter still commit. */
  checkPeriodicTimer(voters: HealedVoters): void {
    const { running, majority } = voters;
    const durationUs = this.#rng.integer(1, 6) * this.#electionUs;
    const periodic = { durationUs, runCount: 0 };
    this.#periodic = periodic;
    const name = `a timer of ${durationUs / 1000} ms that is always due`;
    // A proposal may just miss the end of one firing, and each firing takes a majority of runs.
    const runCountMax = 2 * majority;
    const timeoutUs = (runCountMax + 1) * (durationUs + 10 * this.#electionUs);
    voters.propose(PERIODIC_ID, this.#rng.pick(running), timeoutUs);
    if (!voters.expect(`${name} to fire`, () => periodic.runCount > 0, timeoutUs)) return;
    for (const [at, process] of running.entries()) {
      let isAnswered = false;
      periodic.runCount = 0;
      voters.propose(COMPETING_ID + at, process, 10 * timeoutUs, () => (isAnswered = true));
      const isOver = (): boolean => isAnswered || periodic.runCount > runCountMax;
      if (!voters.expect(`a proposal to commit beside ${name}`, isOver, timeoutUs)) return;
      if (!isAnswered)
        return voters.fail(`expected a proposal to commit within ${runCountMax} runs of ${name}`);
    }
    periodic.runCount = 0;
    if (voters.expect(`${name} to fire again`, () => periodic.runCount > 0, timeoutUs))
      this.#run.counts.add("slow commands: proposals beside a periodic timer");
  }

  /** Lets the time pass in which a node still expects the retry of a slow command that was undone. */
  #waitForRetries(voters: HealedVoters, blockedUs = 0): boolean {
    const retriesUs = (voters.majority - 1) * (RETRY_US + 4 * this.#electionUs);
    return voters.wait(blockedUs + retriesUs + 2 * this.#electionUs);
  }

  #chooseDuration(nodeId: number, bytes: Uint8Array, id: number, isTimer: boolean): number {
    if (this.#isChecked(bytes)) {
      this.#runnerIds.add(nodeId);
      this.#runCommands.add(bytes.join());
      return this.#checked!.durationUs;
    }
    if (id === PERIODIC_ID && isTimer && this.#hasPeriodicTimer) {
      this.#periodic.runCount += 1;
      return this.#periodic.durationUs;
    }
    if (id === PAUSED_ID) {
      const pauseUs = this.#pauseUs;
      this.#pauseUs = 0;
      return pauseUs;
    }
    if (this.#slowShare === 0) return 0;
    if (!createRng(this.#seed, id).happens(this.#slowShare))
      return this.#rng.integer(0, BRIEF_US_MAX);
    this.#run.counts.add("slow commands: run");
    return this.#rng.integer(0, 3 * this.#electionUs);
  }

  /** Checks that a timer's delay has also passed by the `Date` that the command which set it could read. */
  #checkNotEarly(nodeId: number, id: number, { atMs, setMs }: Timer, timeMs: number): void {
    const earlyMs = atMs + (this.#leadsUs.get(`${id} ${setMs}`) ?? 0) / 1000 - timeMs;
    if (atMs <= setMs || earlyMs <= 0) return;
    const explanation = `node ${nodeId} fires the timer of command ${id} ${earlyMs} ms early by the clock of Date`;
    this.#run.checker.report({ invariant: "state-machine safety", explanation, nodeIds: [nodeId] });
  }

  #isChecked(bytes: Uint8Array): boolean {
    if (this.#checked === null) return false;
    const command = decodeValue(bytes) as LedgerCommand | ReminderCommand;
    if ("mail" in command) return false;
    return command.id === CHECKED_ID && "reminder" in command === this.#checked.isTimer;
  }
}
