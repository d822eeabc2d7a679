/**
 * Starts nodes under a memory limit, and measures their stalls and peak memory for each stress
 * case. Requires Linux and `prlimit`.
 */
import { writeFileSync } from "node:fs";
import { callUnary } from "@raftarium/grpc";
import { AlarmRequest_AlarmAction, KV, Maintenance } from "@raftarium/protocol/etcd";
import {
  startCluster,
  type Member,
  type NodeHost,
  type TestCluster,
} from "../../test/e2e/processes/cluster.ts";
import { freePorts } from "@raftarium/supervisor";
import { residentMb } from "../bench/node-stats.ts";
import { scrapeWithNewStalls } from "./scrape.ts";

export async function startCappedCluster(
  count: number,
  memoryMb: number,
  settings: object,
  directory?: string,
): Promise<TestCluster> {
  const hosts = (await freePorts(count)).map((port): NodeHost => ({
    address: `127.0.0.1:${port}`,
    target: `127.0.0.1:${port}`,
    memoryBytes: memoryMb * 2 ** 20,
    inside: (program, args) => [
      "prlimit",
      "--core=0",
      `--data=${memoryMb * 2 ** 20}`,
      program,
      ...args,
    ],
  }));
  return startCluster(count, settings, directory, hosts);
}

export function isRunning({ process: running }: Member): boolean {
  return running !== null && running.child.exitCode === null && running.child.signalCode === null;
}

export interface NodeCost {
  /** The longest stall of the event loop. It includes time in which other processes had the CPU. */
  readonly stallMs: number;
  /** The most CPU time that the node itself used in one stall. */
  readonly stallCpuMs: number;
  readonly peakMb: number;
  readonly term: number;
}

/** Returns the highest costs of the members since the previous call. */
export async function takePeakCosts(members: readonly Member[]): Promise<NodeCost> {
  const costs = await Promise.all(members.map(takeCostOf));
  const highest = (name: keyof NodeCost): number =>
    Math.round(Math.max(...costs.map((cost) => cost[name])));
  return {
    stallMs: highest("stallMs"),
    stallCpuMs: highest("stallCpuMs"),
    peakMb: highest("peakMb"),
    term: highest("term"),
  };
}

async function takeCostOf({ address, process: running }: Member): Promise<NodeCost> {
  const text = await scrapeWithNewStalls(address);
  const metric = (name: string): number =>
    Number(new RegExp(`^raftarium_${name} (.+)$`, "m").exec(text)?.[1]);
  const peakMb = residentMb(running!.pid, "VmHWM");
  // Reset the peak resident memory. See proc_pid_clear_refs(5).
  try {
    writeFileSync(`/proc/${running!.pid}/clear_refs`, "5");
  } catch {
    // A sandbox may not offer the file. The peak is then that of the whole run.
  }
  const stallMs = 1000 * metric("stall_seconds");
  return {
    stallMs,
    stallCpuMs: 1000 * metric("stall_processor_seconds"),
    peakMb,
    term: metric("term"),
  };
}

/** Deletes the keys from `x` on, compacts the history and disarms the alarms. */
export async function freeSpace({ client }: Member): Promise<void> {
  // The put gives the compaction a new revision, unless an alarm rejects it.
  const key = Buffer.from("x");
  await callUnary(client, KV.method.put, { key }).catch(() => undefined);
  const { header } = await callUnary(client, KV.method.deleteRange, {
    key,
    rangeEnd: Buffer.of(0),
  });
  await callUnary(client, KV.method.compact, { revision: header!.revision }).catch(() => undefined);
  for (const alarm of (await callUnary(client, Maintenance.method.alarm, {})).alarms) {
    const action = AlarmRequest_AlarmAction.DEACTIVATE;
    await callUnary(client, Maintenance.method.alarm, {
      action,
      alarm: alarm.alarm,
      memberID: alarm.memberID,
    });
  }
}
