/**
 * Appends a log entry for each timer that is due, during one leader's term at cluster version 4. An entry fires the earliest
 * timer only if that one is due and has the entry's command. Otherwise the entry misses, and has no
 * effect. Each replica decides this from its own state, so a timer fires once whatever leaders append.
 */
import { knob } from "@raftarium/knobs";
import type { ProposalOutcome } from "@raftarium/node";
import { encodeTimerCommand, type Timer } from "../machine/timers.ts";
import { Alarm } from "./alarm.ts";
import { timerEntry } from "./entries.ts";
import { INTERVAL_MS } from "./polls.ts";
import type { CoordinatorPorts, ReplicaNode } from "./ports.ts";
import type { Replica } from "./replica.ts";

/** These limits on the entries in flight keep a backlog from delaying proposals. */
const WINDOW_MAX = knob("timers.windowMax", 256, [1, 3]);
const IN_FLIGHT_CHARACTERS_MAX = 1024 * 1024;
/** Proposals wait after this many rounds without a hit, because they keep replacing the earliest timer. */
const MISSED_ROUNDS_MAX = 2;

export interface TimerHost {
  readonly node: Pick<ReplicaNode, "propose">;
  readonly replica: Replica;
  readonly ports: Pick<CoordinatorPorts, "after" | "clusterMs">;
  /** Calls `step` soon. */
  readonly wake: () => void;
}

export class TimerProposer {
  readonly #host: TimerHost;
  readonly #inFlight = new Set<Timer>();
  #inFlightCharacters = 0;
  /** The most entries in flight. It shrinks with each miss, which bounds the share of useless entries. */
  #window = WINDOW_MAX.value;
  /** True from a miss until no entry is in flight, because the entries behind a miss may be out of order. */
  #isDraining = false;
  #missedRounds = 0;
  /** The cluster time before which nothing is proposed, after a proposal has failed. */
  #retryAtMs = 0;
  readonly #alarm: Alarm;

  constructor(host: TimerHost) {
    this.#host = host;
    this.#alarm = new Alarm(host.ports, host.wake);
  }

  /** True if other proposals must wait, so that they do not starve the timers. */
  get holdsProposals(): boolean {
    return this.#missedRounds >= MISSED_ROUNDS_MAX && this.#inFlight.size > 0;
  }

  /** True if a command has set a timer that no alarm covers. */
  get needsStep(): boolean {
    const first = this.#host.replica.timers?.first;
    if (first === undefined) return false;
    return this.#inFlight.size > 0 || first.atMs < this.#alarm.dueMs;
  }

  /** @param timeMs the timestamp for an entry that is appended now */
  step(timeMs: number): void {
    const { node, replica, ports } = this.#host;
    if (this.#inFlight.size === 0) this.#isDraining = false;
    if (this.#isDraining || ports.clusterMs() < this.#retryAtMs) return;
    if (replica.timers === null || this.#inFlight.size >= this.#window) return;
    // This is the `timeMs` that the command will get, even if the log is ahead of the clocks.
    const nowMs = Math.max(timeMs, replica.state.timeMs);
    const isAnyDue = (replica.timers.first?.atMs ?? Infinity) <= nowMs;
    if (!isAnyDue) this.#missedRounds = 0;
    for (const timer of replica.timers.earliest(this.#window, nowMs)) {
      if (this.#inFlight.has(timer)) continue;
      if (timer.atMs > nowMs) return this.#alarm.set(timer.atMs, timeMs);
      if (this.#isFull) return;
      this.#inFlight.add(timer);
      this.#inFlightCharacters += timer.command.length;
      node.propose(timerEntry(timeMs, encodeTimerCommand(timer)), (outcome) =>
        this.#finish(timer, outcome),
      );
    }
  }

  close(): void {
    this.#alarm.cancel();
  }

  get #isFull(): boolean {
    const isTooLarge = this.#inFlightCharacters >= IN_FLIGHT_CHARACTERS_MAX;
    return this.#isDraining || isTooLarge || this.#inFlight.size >= this.#window;
  }

  #finish(timer: Timer, outcome: ProposalOutcome<unknown>): void {
    const { replica, ports, wake } = this.#host;
    this.#inFlight.delete(timer);
    this.#inFlightCharacters -= timer.command.length;
    if (outcome.kind === "applied" && outcome.index === replica.state.commandIndex) {
      this.#window = Math.min(WINDOW_MAX.value, this.#window + 1);
      this.#missedRounds = 0;
    } else {
      if (outcome.kind !== "applied") this.#retryAtMs = ports.clusterMs() + INTERVAL_MS;
      else if (!this.#isDraining) this.#missedRounds += 1;
      this.#window = Math.max(1, this.#window >> 1);
      this.#isDraining = true;
    }
    wake();
  }
}
