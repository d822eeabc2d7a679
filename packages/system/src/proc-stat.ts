/** Parses /proc/PID/stat, which Linux provides (see proc(5)). */
import { readFileSync, readdirSync } from "node:fs";

export interface ProcStat {
  readonly pid: number;
  /** The name of the main thread. */
  readonly name: string;
  /** One letter, such as R (running), S (sleeping), T (stopped by a signal) or Z (zombie). */
  readonly state: string;
  readonly parentPid: number;
  readonly groupPid: number;
  readonly sessionId: number;
  /** The start time in ticks since boot. PIDs are reused, so it is part of the identity. */
  readonly startTicks: number;
  /** The CPU time of the process and of the children that it has waited for. */
  readonly cpuTicks: number;
}

export function parseProcStat(text: string): ProcStat {
  // The second field is the name in parentheses, which may contain any character.
  const nameEnd = text.lastIndexOf(")");
  const fields = text.slice(nameEnd + 2).split(" ");
  return {
    pid: Number.parseInt(text, 10),
    name: text.slice(text.indexOf("(") + 1, nameEnd),
    state: fields[0]!,
    parentPid: Number(fields[1]),
    groupPid: Number(fields[2]),
    sessionId: Number(fields[3]),
    startTicks: Number(fields[19]),
    cpuTicks: fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0),
  };
}

/** Returns null if the process does not exist, is hidden from this user, or there is no /proc. */
export function readProcStat(pid: number): ProcStat | null {
  try {
    return parseProcStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return null;
  }
}

export function readRunningProcStats(): readonly ProcStat[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => readProcStat(Number(name)) ?? [])
    .filter(({ state }) => !hasExited(state));
}

/** Returns true if the process state is zombie or dead. */
export function hasExited(state: string): boolean {
  return /^[ZX]/.test(state);
}
