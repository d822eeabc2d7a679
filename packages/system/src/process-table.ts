/** Reads information about processes from /proc on Linux, and from ps(1) on other POSIX systems. */
import { execFile, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { hasExited, parseProcStat, readProcStat, readRunningProcStats } from "./proc-stat.ts";

export interface ProcessInfo {
  readonly pid: number;
  readonly parentPid: number;
  /**
   * The start time in the system's own format. PIDs are reused, so only the PID and the start time
   * together identify a process.
   */
  readonly started: string;
  /** The command line with the program first, or the title that the process has set for itself. */
  readonly argv: readonly string[];
}

/**
 * Returns information about a process, or null if it has exited, even if it is still a zombie.
 * Rejects if the system cannot be queried.
 */
export async function readProcess(pid: number): Promise<ProcessInfo | null> {
  // Git for Windows has an incompatible ps, whose failure would read as "no such process".
  if (process.platform === "win32") throw new Error("expected /proc or ps, which Windows lacks");
  return process.platform === "linux" ? fromProc(pid) : readProcessWithPs(pid);
}

/**
 * The unit of process start times in /proc, which count clock ticks since boot. It is the same on
 * every Linux host.
 */
const TICKS_PER_SECOND = 100;

/**
 * Returns the start time of a process in milliseconds since the epoch, accurate to about a second,
 * or NaN if it is unknown.
 */
export function processStartMs({ started }: ProcessInfo): number {
  if (!/^\d+$/.test(started)) return Date.parse(started);
  const booted = /^btime (\d+)$/m.exec(readFileSync("/proc/stat", "utf8"))?.[1];
  return (Number(booted) + Number(started) / TICKS_PER_SECOND) * 1000;
}

function fromProc(pid: number): ProcessInfo | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const commandLine = readFileSync(`/proc/${pid}/cmdline`, "utf8");
    const { state, parentPid, startTicks } = parseProcStat(stat);
    if (hasExited(state)) return null;
    // If a process has set its title, its whole command line is a single argument that contains
    // spaces.
    const [program = "", ...rest] = commandLine.split("\0");
    const leadingArgs = program.startsWith("/") ? [program] : program.split(" ");
    return { pid, parentPid, started: String(startTicks), argv: [...leadingArgs, ...rest] };
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : "";
    if (code === "ENOENT" || code === "ESRCH") return null;
    throw error;
  }
}

/** Reads a process with ps(1). Exported so that tests can also run it on Linux. */
export async function readProcessWithPs(pid: number): Promise<ProcessInfo | null> {
  const columns = "ppid=,state=,lstart=,command=";
  const output = await new Promise<string>((resolve, reject) => {
    const env = { ...process.env, LC_ALL: "C" };
    execFile("ps", ["-ww", "-o", columns, "-p", String(pid)], { env }, (error, stdout) => {
      // ps exits with code 1 if there is no such process.
      if (error === null || error.code === 1) resolve(stdout);
      else reject(error);
    });
  });
  // The lstart column has five words, such as "Fri Dec 18 23:39:33 2026".
  const found = /^\s*(\d+)\s+(\S+)\s+((?:\S+\s+){4}\S+)\s+(.*)$/m.exec(output);
  if (found === null) return null;
  const [, parentPid = "", state = "", started = "", command = ""] = found;
  if (hasExited(state)) return null;
  return { pid, parentPid: Number(parentPid), started, argv: command.trim().split(/\s+/) };
}

export interface ListedProcess extends Omit<ProcessInfo, "argv"> {
  readonly groupPid: number;
  /** ps(1) has no portable column for the session, so the group stands in for it. */
  readonly sessionId: number;
  /** Only /proc has the start time and the CPU time in ticks. */
  readonly startTicks?: number;
  readonly cpuTicks?: number;
}

/** Lists running children of this process. If the system cannot be queried, only their pids are known. */
export function listChildren(pids: readonly number[]): readonly ListedProcess[] {
  return (
    listProcesses()?.filter(({ pid }) => pids.includes(pid)) ??
    pids.map((pid) => ({ pid, parentPid: process.pid, groupPid: pid, sessionId: pid, started: "" }))
  );
}

export function hasProc(): boolean {
  return process.platform === "linux" && readProcStat(process.pid) !== null;
}

/** Lists the running processes, or returns null if the system cannot be queried. */
export function listProcesses(): readonly ListedProcess[] | null {
  if (process.platform === "win32") return null;
  if (hasProc())
    return readRunningProcStats().map((stat) => ({ ...stat, started: String(stat.startTicks) }));
  const columns = ["pid", "ppid", "pgid", "state", "lstart"].flatMap((name) => ["-o", `${name}=`]);
  const ps = spawnSync("ps", ["-A", ...columns], { encoding: "utf8" });
  if (ps.status !== 0) return null;
  return [...ps.stdout.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S+) +(.*\S)/gm)].flatMap(
    ([, pid, parentPid, groupPid, state = "", started = ""]) =>
      hasExited(state) || Number(pid) === ps.pid
        ? []
        : {
            pid: Number(pid),
            parentPid: Number(parentPid),
            groupPid: Number(groupPid),
            sessionId: Number(groupPid),
            started,
          },
  );
}
