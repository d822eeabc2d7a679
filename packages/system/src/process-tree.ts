/**
 * Finds and signals all processes that a command has started.
 *
 * The command runs in a process group of its own, which suffices for most programs. On Linux, the
 * tree also includes processes that left the group, as daemons do: they are recognized by their
 * parent, or by a marker in the environment that they inherited.
 */
import { readFileSync } from "node:fs";
import { readProcStat, readRunningProcStats, type ProcStat } from "./proc-stat.ts";

/** The unit of CPU times in /proc, which is the same on every Linux host. */
const MS_PER_TICK = 10;
/** The maximum number of times that a signal is repeated for newly forked processes. */
export const KILL_ROUNDS_MAX = 20;

export class ProcessTree {
  /** The ids of the sessions and process groups that may still have members. */
  #rootPids: readonly number[];
  readonly #marker: string;
  readonly #startTicksMin: number;
  /**
   * Maps the pid of each process found in the tree to its start time, so that the process is still
   * recognized after its parent exits.
   */
  #known = new Map<number, number>();

  /**
   * @param rootPids processes that were started in a session of their own.
   * @param marker a unique text in the environment of the tree's processes.
   * @param startTicksMin excludes older processes, whose environment is then never read.
   */
  constructor(rootPids: readonly number[], marker: string, startTicksMin = ownStartTicks()) {
    this.#rootPids = rootPids;
    this.#marker = marker;
    this.#startTicksMin = startTicksMin;
  }

  /** Returns the pids of the running processes. Without /proc, returns only the root pids. */
  pids(): readonly number[] {
    return (
      this.#members()?.map(({ pid }) => pid) ??
      this.#rootPids.filter((pid) => trySendSignal(-pid, 0))
    );
  }

  /** Returns the CPU time that the processes have used, or null without /proc. */
  cpuMs(): number | null {
    return this.#members()?.reduce((sum, { cpuTicks }) => sum + cpuTicks * MS_PER_TICK, 0) ?? null;
  }

  /** Sends a signal to each process once. Returns false if there is none. */
  signal(name: NodeJS.Signals): boolean {
    // A signal to a group also reaches the processes that were forked since the scan.
    const outside = (this.#members() ?? []).filter(
      ({ groupPid }) => !this.#rootPids.includes(groupPid),
    );
    const targets = [...this.#rootPids.map((pid) => -pid), ...outside.map(({ pid }) => pid)];
    return targets.filter((target) => trySendSignal(target, name)).length > 0;
  }

  /** Sends SIGKILL or SIGSTOP to all processes, including those that are forked meanwhile. */
  force(name: "SIGKILL" | "SIGSTOP"): void {
    const signaled = new Set<number>();
    for (let round = 0; round < KILL_ROUNDS_MAX; round += 1) {
      // List the processes first, because children cannot be found through a killed parent.
      const pids = this.pids().filter((pid) => !signaled.has(pid));
      if (pids.length === 0) return;
      for (const pid of this.#rootPids) trySendSignal(-pid, name);
      for (const pid of pids) {
        trySendSignal(pid, name);
        signaled.add(pid);
      }
    }
  }

  #members(): readonly ProcStat[] | null {
    if (process.platform !== "linux") return null;
    const candidates = readRunningProcStats().filter(
      ({ startTicks }) => startTicks >= this.#startTicksMin,
    );
    // Forget sessions that have no processes left, as after a daemon has detached, because their
    // ids may be reused.
    const sessionIds = new Set(candidates.map(({ sessionId }) => sessionId));
    this.#rootPids = this.#rootPids.filter((pid) => sessionIds.has(pid));
    const members = new Set(candidates.filter((entry) => this.#isMember(entry)));
    // Iterating over a set also visits the elements that are added meanwhile.
    for (const { pid } of members) {
      for (const entry of candidates) if (entry.parentPid === pid) members.add(entry);
    }
    this.#known = new Map([...members].map(({ pid, startTicks }) => [pid, startTicks]));
    return [...members];
  }

  #isMember({ pid, sessionId, startTicks }: ProcStat): boolean {
    return (
      this.#rootPids.includes(sessionId) ||
      this.#known.get(pid) === startTicks ||
      readEnvironment(pid)?.includes(this.#marker) === true
    );
  }
}

/** Returns the start time of this process in ticks since boot, or 0 without /proc. */
export function ownStartTicks(): number {
  return readProcStat(process.pid)?.startTicks ?? 0;
}

export function readEnvironment(pid: number): string | null {
  try {
    return readFileSync(`/proc/${pid}/environ`, "latin1");
  } catch {
    // The process has exited, or belongs to another user.
    return null;
  }
}

/** Signals a process, or a process group if `target` is negative. Returns false on failure. */
export function trySendSignal(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}
