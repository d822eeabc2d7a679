/** What the system says of a process: Linux in /proc, others by ps(1). */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";

export interface ProcessFacts {
  readonly pid: number;
  readonly parentPid: number;
  /** Together with the pid it names one process for ever: pids are used again. */
  readonly started: string;
  /** Its command line, program first; or the title that it gave itself. */
  readonly words: readonly string[];
}

/**
 * Null: it has ended, even if its parent has yet to notice. Rejects if the system has no answer now.
 */
export async function readProcess(pid: number): Promise<ProcessFacts | null> {
  return process.platform === "linux" ? fromProc(pid) : fromPs(pid);
}

/** Of a process's `started`, where that counts from the machine's start: Linux, on every machine. */
const TICKS_PER_SECOND = 100;

/** When it was started by the machine's clock, milliseconds, to the second or so. NaN: unknown. */
export function startedMs({ started }: ProcessFacts): number {
  if (!/^\d+$/.test(started)) return Date.parse(started);
  const booted = /^btime (\d+)$/m.exec(readFileSync("/proc/stat", "utf8"))?.[1];
  return (Number(booted) + Number(started) / TICKS_PER_SECOND) * 1000;
}

function fromProc(pid: number): ProcessFacts | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const commandLine = readFileSync(`/proc/${pid}/cmdline`, "utf8");
    // proc(5). The second field, the program's name in parentheses, may itself contain anything.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const [state = "", parentPid = ""] = fields;
    if (isOver(state)) return null;
    // A title stands in the place of the whole command line, as one word with spaces.
    const [program = "", ...rest] = commandLine.split("\0");
    const words = program.startsWith("/") ? [program] : program.split(" ");
    return {
      pid,
      parentPid: Number(parentPid),
      started: fields[19] ?? "",
      words: [...words, ...rest],
    };
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : "";
    if (code === "ENOENT" || code === "ESRCH") return null;
    throw error;
  }
}

/** Exported for the tests: Linux has a ps, too. */
export async function fromPs(pid: number): Promise<ProcessFacts | null> {
  const columns = "ppid=,state=,lstart=,command=";
  const output = await new Promise<string>((resolve, reject) => {
    const env = { ...process.env, LC_ALL: "C" };
    execFile("ps", ["-ww", "-o", columns, "-p", String(pid)], { env }, (error, stdout) => {
      // Exit code 1: there is no such process.
      if (error === null || error.code === 1) resolve(stdout);
      else reject(error);
    });
  });
  // lstart is five words: Fri Dec 18 23:39:33 2026.
  const found = /^\s*(\d+)\s+(\S+)\s+((?:\S+\s+){4}\S+)\s+(.*)$/m.exec(output);
  if (found === null) return null;
  const [, parentPid = "", state = "", started = "", command = ""] = found;
  if (isOver(state)) return null;
  return { pid, parentPid: Number(parentPid), started, words: command.trim().split(/\s+/) };
}

/** A zombie, or dead. */
function isOver(state: string): boolean {
  return /^[ZX]/.test(state);
}
