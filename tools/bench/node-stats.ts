/** Reads a node's CPU time, memory usage and applied index. */
import { readFileSync } from "node:fs";
import type { Client } from "@grpc/grpc-js";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";

/**
 * /proc reports CPU time in hundredths of a second, regardless of the kernel's tick rate. See
 * proc(5) and times(2).
 */
const US_PER_TICK = 10_000;

/**
 * Returns the user and system CPU time of a process in microseconds, or NaN if /proc is
 * unavailable.
 */
export function cpuTimeUs(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // Skip the parenthesized command name, which may contain any character. utime and stime are
    // fields 14 and 15, counted from 1.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return (Number(fields[11]) + Number(fields[12])) * US_PER_TICK;
  } catch {
    return Number.NaN;
  }
}

/** Returns the current (VmRSS) or peak (VmHWM) resident memory of a process in MB, or NaN outside Linux. */
export function residentMb(pid: number, field: "VmRSS" | "VmHWM" = "VmRSS"): number {
  if (process.platform !== "linux") return Number.NaN;
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1]) / 1024;
}

/** Returns a node's applied index. Rejects if the node does not respond within 2 s. */
export async function appliedIndex(client: Client): Promise<number> {
  const call = { deadline: Date.now() + 2000 };
  return Number((await callUnary(client, Maintenance.method.status, {}, call)).raftAppliedIndex);
}
