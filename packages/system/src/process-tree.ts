/**
 * Finds and signals all processes that a command has started. A process belongs to the tree by its
 * session, by its parent, or, on Linux, by a marker in the environment that it has inherited.
 */
import { readFileSync } from "node:fs";
import { readProcStat } from "./proc-stat.ts";
import { hasProc, listProcesses, type ListedProcess } from "./process-table.ts";

/** The unit of CPU times in /proc, which is the same on every Linux host. */
const MS_PER_TICK = 10;
/** The maximum number of times that SIGSTOP is repeated for newly forked processes. */
const STOP_ROUNDS_MAX = 20;
/** A child whose marker is unreadable or cleared, as under sudo, must be seen while its parent runs. */
const SCAN_INTERVAL_MS = 1000;

/** Identifies the processes of a tree, also for another process, such as the watchdog. */
export interface TreeDescription {
  /** A unique text in the environment of the tree's processes. */
  readonly marker?: string | undefined;
  /** The pids of the processes that were started in a session of their own. */
  readonly sessionIds?: readonly number[];
  /** Processes that are known to belong to the tree. */
  readonly known?: readonly ListedProcess[];
  /** Excludes older processes, whose environment is then never read. Defaults to this process's start. */
  readonly startTicksMin?: number;
}

interface ScanOptions {
  /** True for a command in this process's group. The tree must then be created before it starts. */
  readonly sharesGroup?: boolean;
  readonly onScan?: (members: readonly ListedProcess[]) => void;
}

export class ProcessTree {
  readonly #marker: string | undefined;
  readonly #startTicksMin: number;
  readonly #onScan: ScanOptions["onScan"];
  readonly #hasProc = hasProc();
  readonly #ownGroupPid: number | undefined;
  /** True if the command shares this process's group, and no other program, as in a pipeline, does. */
  readonly #ownsGroup: boolean;
  /** The sessions that may still have members. */
  #sessionIds: readonly number[];
  /** The result of the last scan, in which a parent usually precedes its children. */
  #members: readonly ListedProcess[];

  constructor(
    { marker, sessionIds = [], known = [], startTicksMin = ownStartTicks() }: TreeDescription,
    { sharesGroup = false, onScan }: ScanOptions = {},
  ) {
    // Every process's environment contains the empty string.
    if (marker === "") throw new Error("expected the marker of a command, got an empty one");
    this.#marker = marker;
    this.#sessionIds = sessionIds;
    this.#members = known;
    this.#startTicksMin = startTicksMin;
    this.#onScan = onScan;
    const all = sharesGroup ? (listProcesses() ?? []) : [];
    this.#ownGroupPid = all.find(({ pid }) => pid === process.pid)?.groupPid;
    this.#ownsGroup = all.filter(({ groupPid }) => groupPid === this.#ownGroupPid).length === 1;
  }

  /** Adds a child of this process, and tracks its descendants until `exited` is aborted. */
  track(commandPid: number, exited: AbortSignal): void {
    this.#scan(commandPid);
    const timer = setInterval(() => this.#scan(commandPid), SCAN_INTERVAL_MS);
    exited.addEventListener("abort", () => clearInterval(timer));
  }

  pids(): readonly number[] {
    return this.#scan().map(({ pid }) => pid);
  }

  /** Returns the CPU time that the processes have used, or null without /proc. */
  cpuMs(): number | null {
    if (!this.#hasProc) return null;
    return this.#scan().reduce((sum, { cpuTicks = 0 }) => sum + cpuTicks * MS_PER_TICK, 0);
  }

  /** Stops the processes, including those that are forked meanwhile, and returns their pids. */
  stop({ skipOwnGroup = false } = {}): ReadonlySet<number> {
    const stopped = new Set<number>();
    for (let round = 0; round < STOP_ROUNDS_MAX; round += 1) {
      const countBefore = stopped.size;
      for (const { pid, groupPid } of this.#scan()) {
        const isSkipped = skipOwnGroup && groupPid === this.#ownGroupPid;
        if (!isSkipped && trySendSignal(pid, "SIGSTOP")) stopped.add(pid);
      }
      // A signal to a group also reaches a process whose parent has exited since the scan.
      for (const id of this.#sessionIds) trySendSignal(-id, "SIGSTOP");
      if (stopped.size === countBefore) break;
    }
    return stopped;
  }

  resume(): void {
    // Children continue first, so that a parent with job control does not find them stopped.
    for (const pid of this.pids().toReversed()) trySendSignal(pid, "SIGCONT");
  }

  /**
   * Sends SIGTERM to each process once, except to those of a nested tree, whose owner forwards it.
   * Returns false if no process could be signaled.
   */
  terminate({ skipOwnGroup = false } = {}): boolean {
    const stopped = this.stop({ skipOwnGroup });
    for (const pid of stopped.difference(this.#findNested())) trySendSignal(pid, "SIGTERM");
    this.resume();
    return stopped.size > 0;
  }

  kill(): void {
    this.stop();
    // Children die first, because the kernel continues a stopped process group once it is orphaned.
    for (const pid of this.pids().toReversed()) trySendSignal(pid, "SIGKILL");
  }

  #scan(commandPid?: number): readonly ListedProcess[] {
    const all = listProcesses() ?? this.#members.filter(({ pid }) => trySendSignal(pid, 0));
    const candidates = all.filter(
      ({ pid, startTicks = Infinity }) => pid !== process.pid && startTicks >= this.#startTicksMin,
    );
    // The id of a session without processes may be reused.
    this.#sessionIds = this.#sessionIds.filter((id) =>
      candidates.some(({ sessionId }) => sessionId === id),
    );
    const known = new Set(this.#members.map(identityOf));
    // If this process leads its group and was alone in it, the group's orphans are the command's.
    const led = new Set(
      all.filter((entry) => entry.groupPid === process.pid).map(({ pid }) => pid),
    );
    const members = new Set(
      candidates.filter(
        (entry) =>
          entry.pid === commandPid ||
          known.has(identityOf(entry)) ||
          this.#sessionIds.includes(entry.sessionId) ||
          (this.#ownsGroup && led.has(entry.pid) && !led.has(entry.parentPid)) ||
          this.#hasMarker(entry.pid),
      ),
    );
    // Iterating over a set also visits the elements that are added meanwhile.
    for (const { pid } of members) {
      for (const entry of candidates) if (entry.parentPid === pid) members.add(entry);
    }
    this.#members = [...members];
    this.#onScan?.(this.#members);
    return this.#members;
  }

  /** Returns the descendants of each member that has appended a marker of its own to this tree's. */
  #findNested(): ReadonlySet<number> {
    const members = this.#members;
    const pids = members.map(({ pid }) => pid);
    const marked = new Set(pids.filter((pid) => this.#hasMarker(pid, " ")));
    const owners = new Set(pids).difference(marked);
    const nested = new Set(
      members.flatMap(({ pid, parentPid }) =>
        marked.has(pid) && owners.has(parentPid) ? [pid] : [],
      ),
    );
    for (const pid of nested) {
      for (const entry of members) if (entry.parentPid === pid) nested.add(entry.pid);
    }
    return nested;
  }

  #hasMarker(pid: number, suffix = ""): boolean {
    if (this.#marker === undefined || !this.#hasProc) return false;
    try {
      return readFileSync(`/proc/${pid}/environ`, "latin1").includes(this.#marker + suffix);
    } catch {
      // The process has exited, or belongs to another user.
      return false;
    }
  }
}

function identityOf({ pid, started }: ListedProcess): string {
  return `${pid} ${started}`;
}

/** Returns the start time of this process in ticks since boot, or 0 without /proc. */
export function ownStartTicks(): number {
  return readProcStat(process.pid)?.startTicks ?? 0;
}

/** Signals a process, or a process group if `target` is negative. Returns false on failure. */
export function trySendSignal(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}
