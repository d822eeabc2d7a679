/** Measures the CPU usage of a leader that holds many leases, and steadily grants more. */
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { Lease } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import type { BenchCluster } from "./compare.ts";
import { retryWhileBusy } from "./fill.ts";
import { cpuTimeUs } from "./node-stats.ts";
import { withSteadyLoad } from "./steady-load.ts";

const LEASE_COUNTS = [10_000, 100_000];
const GRANTS_PER_SECOND = 10;
const WRITERS = 256;
/** This delay lets the snapshots and garbage collections that follow the bulk grants finish. */
const SETTLING_MS = 10_000;
const MEASURED_MS = 15_000;

export interface LeasesResult {
  readonly leaseCount: number;
  /** The leader's CPU usage as a percentage of one core. */
  readonly cpuPercent: number;
  readonly writesPerSecond: number;
}

export async function measureLeases(
  { name, members }: BenchCluster,
  log: (line: string) => void,
): Promise<LeasesResult[]> {
  using cleanup = new DisposableStack();
  const client = new Client((await members())[0]!.address, credentials.createInsecure());
  cleanup.defer(() => client.close());
  let granted = 0;
  const grant = (): Promise<unknown> => {
    granted += 1;
    return retryWhileBusy(() => callUnary(client, Lease.method.leaseGrant, { TTL: 3600n }));
  };
  const results: LeasesResult[] = [];
  for (const leaseCount of LEASE_COUNTS) {
    const isFull = (): boolean => granted >= leaseCount;
    const write = async (): Promise<void> => {
      while (!isFull()) await grant();
    };
    await Promise.all(Array.from({ length: WRITERS }, write));
    const result = await withSteadyLoad(GRANTS_PER_SECOND, grant, async () => {
      await sleep(SETTLING_MS);
      const { pid } = (await members())[0]!;
      const startUs = cpuTimeUs(pid);
      await sleep(MEASURED_MS);
      return { leaseCount, cpuPercent: (cpuTimeUs(pid) - startUs) / MEASURED_MS / 10 };
    });
    results.push(result);
    log(
      `${name}: with ${leaseCount} leases and ${result.writesPerSecond.toFixed(0)} grants/s, ` +
        `the leader used ${result.cpuPercent.toFixed(1)} % of a core`,
    );
  }
  return results;
}
