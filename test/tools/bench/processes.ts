/** What a node takes of the machine, and how far it is. */
import { readFileSync } from "node:fs";
import type { Client } from "@grpc/grpc-js";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";

/** Linux counts in hundredths of a second, whatever the kernel's own tick is: proc(5), times(2). */
const US_PER_TICK = 10_000;

/** User and system time so far, microseconds; NaN where there is no /proc. */
export function processorUs(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The name, in parentheses, may contain anything. Fields 14 and 15, counted from 1.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return (Number(fields[11]) + Number(fields[12])) * US_PER_TICK;
  } catch {
    return Number.NaN;
  }
}

/** Linux only: what a process has in memory now, MB; or the most that it ever had. */
export function residentMb(pid: number, field: "VmRSS" | "VmHWM" = "VmRSS"): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1]) / 1024;
}

/** Rejects if the node doesn't answer soon. */
export async function appliedIndex(client: Client): Promise<number> {
  const call = { deadline: Date.now() + 2000 };
  return Number((await callUnary(client, Maintenance.method.status, {}, call)).raftAppliedIndex);
}
