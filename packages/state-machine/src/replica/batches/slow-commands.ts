/**
 * Lets a command commit although it outlasts an election. Its leader sends no heartbeats while it runs,
 * and is deposed before it can log the command, which the successor then runs again. Each node that has
 * run the command therefore stays out of elections for twice as long. Once a majority has run it, the
 * other voters can no longer depose the leader.
 */
import { compareBytes } from "@raftarium/bytes";
import { LINK_BYTES_PER_SECOND_MIN, readCommand } from "@raftarium/node";
import { votersOf } from "@raftarium/raft";
import type { VersionedMachine } from "../../machine/versions.ts";
import { INTERVAL_MS } from "../base/polls.ts";
import type { CoordinatorPorts, ReplicaNode } from "../base/ports.ts";

/** A pause inside `apply` looks like a slow command, and may have any length. */
const DURATION_MS_MAX = 30_000;
/** The time in which waiting clients reach a leader, in election timeouts. */
const RETRY_ELECTIONS = 4;
/** A remote client may need this much longer, because it replaces its connection to a blocked node. */
const RECONNECT_MS = 5000;
/** A proposal takes several turns, so timers of this duration must not fire in each of them. */
const SLOW_TIMER_MS = 100;

/** One run of a command on the tip. */
export interface CommandRun {
  /** The command or the session entry, as it is logged. */
  readonly bytes: Uint8Array;
  readonly timerKey: string | null;
  readonly durationMs: number;
}

interface Awaited {
  readonly command: Uint8Array;
  readonly silenceMs: number;
  /** The time that clients get after its commit, or 0 unless it is a timer. */
  readonly restMs: number;
  /** The `#readyMs` by which a majority would have run the command, if anybody had retried it. */
  readonly expiryMs: number;
}

interface Replica {
  readonly defined: VersionedMachine | null;
  readonly listeners: {
    add(listener: { onCommand(number: number, command: Uint8Array): void }): void;
  };
}
type Node = Pick<ReplicaNode, "tolerateSilence" | "configuration">;
type Ports = Pick<CoordinatorPorts, "monotonicMs" | "workMs" | "electionTimeoutMaxMs" | "log">;

/** The slow commands that this node has run, and that have not committed. They outlast its term. */
export class SlowCommands {
  readonly #node: Node;
  readonly #replica: Replica;
  readonly #ports: Ports;
  readonly #nowMs: () => number;
  #awaited: Awaited[] = [];
  /** The total time for which leaders were ready to run a retry. It omits elections, copies and blocks. */
  #readyMs = 0;
  #lastReadyAtMs = 0;
  /** The time at which the leader ends its rest after the last slow timer that this node has run too. */
  #restEndMs = -Infinity;

  constructor(node: Node, replica: Replica, ports: Ports) {
    this.#node = node;
    this.#replica = replica;
    this.#ports = ports;
    this.#nowMs = ports.workMs ?? (() => ports.monotonicMs());
    replica.listeners.add({
      onCommand: (_number, committed) => {
        if (!this.isAwaiting) return;
        const match = this.#awaited.find(({ command }) => compareBytes(command, committed) === 0);
        if (match === undefined) return;
        this.#restEndMs = Math.max(this.#restEndMs, this.#nowMs() + match.restMs);
        this.#keep(({ command }) => compareBytes(command, committed) !== 0);
      },
    });
  }

  /** The duration from which a command can delay a heartbeat beyond a follower's election timeout. */
  get thresholdMs(): number {
    return this.#ports.electionTimeoutMaxMs() / 6;
  }

  /** True while a slow command that this node has run may still commit. */
  get isAwaiting(): boolean {
    return this.#awaited.length > 0;
  }

  /** True while a handover to this node would interrupt a slow command's retry, or the rest after a timer. */
  get withholdsPriority(): boolean {
    return this.isAwaiting || this.#nowMs() < this.#restEndMs;
  }

  /**
   * Returns the time that clients get after a timer of this duration has committed. If it can cause an
   * election, its next firing would otherwise depose the leader before their proposals commit. A shorter
   * one keeps most of the time, so that it can hold its period.
   */
  restMsAfter(durationMs: number): number {
    const electionMs = this.#ports.electionTimeoutMaxMs();
    if (durationMs >= electionMs / 2) return Math.min(2 * durationMs, RETRY_ELECTIONS * electionMs);
    return durationMs < SLOW_TIMER_MS ? 0 : durationMs / 4;
  }

  /** Records a run that has reached the threshold. */
  add(run: CommandRun): void {
    const read = readCommand(run.bytes);
    if (!("command" in read)) return;
    const { command } = read;
    const electionMs = this.#ports.electionTimeoutMaxMs();
    if (run.durationMs >= electionMs / 2) this.#warn(run, command);
    const durationMs = Math.min(run.durationMs, DURATION_MS_MAX);
    const retryCount = Math.floor(votersOf(this.#node.configuration()).length / 2);
    const transferMs = (1000 * command.length) / LINK_BYTES_PER_SECOND_MIN;
    const retryMs = RETRY_ELECTIONS * electionMs + RECONNECT_MS + transferMs;
    const expiryMs = this.#readyMs + retryCount * retryMs;
    this.#lastReadyAtMs = this.#nowMs();
    const restMs = run.timerKey === null ? 0 : this.restMsAfter(durationMs);
    this.#awaited.push({ command, silenceMs: 2 * (durationMs + electionMs), restMs, expiryMs });
    this.#tolerate();
  }

  /** Must be called periodically while a leader, which may be this node, has a tip and is not blocked. */
  onLeaderReady(): void {
    if (!this.isAwaiting) return;
    const nowMs = this.#nowMs();
    const gapMsMax = Math.max(2 * INTERVAL_MS, this.#ports.electionTimeoutMaxMs());
    this.#readyMs += Math.min(nowMs - this.#lastReadyAtMs, gapMsMax);
    this.#lastReadyAtMs = nowMs;
    this.#keep(({ expiryMs }) => this.#readyMs < expiryMs);
  }

  #keep(isAwaited: (awaited: Awaited) => boolean): void {
    if (this.#awaited.every(isAwaited)) return;
    this.#awaited = this.#awaited.filter(isAwaited);
    this.#tolerate();
  }

  #tolerate(): void {
    this.#node.tolerateSilence(Math.max(0, ...this.#awaited.map(({ silenceMs }) => silenceMs)));
  }

  #warn({ timerKey, durationMs }: CommandRun, command: Uint8Array): void {
    const name =
      timerKey === null
        ? `the command ${this.#replica.defined!.describeForLog(command)}`
        : `the timer ${JSON.stringify(timerKey)}`;
    this.#ports.log(
      "warn",
      `${name} has blocked the leader for ${Math.round(durationMs)} ms, which can cause an election ` +
        "and make other voters run it again; divide its work among several commands",
      { warning: "RAFTARIUM_SLOW_COMMAND" },
    );
  }
}
