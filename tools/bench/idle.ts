/** Measures the CPU and memory usage of an idle three-node cluster. */
import { setTimeout as sleep } from "node:timers/promises";
import type { RestartableCluster } from "./compare.ts";
import { cpuTimeUs, residentMb } from "./node-stats.ts";

/** The delay before measuring, which lets startup work finish. */
const SETTLING_MS = 60_000;
const MEASURED_MS = 60_000;

export interface IdleResult {
  readonly name: string;
  /** The CPU usage of each process as a percentage of one core, with the leader first. */
  readonly processorPercent: readonly number[];
  readonly residentMb: readonly number[];
}

/**
 * Measures the idle resource usage of all clusters at the same time, so that variations in the
 * host's speed affect them equally.
 */
export async function measureIdle(
  clusters: readonly RestartableCluster[],
  log: (line: string) => void,
): Promise<IdleResult[]> {
  log(`leaving the nodes idle for ${(SETTLING_MS + MEASURED_MS) / 1000} s`);
  await sleep(SETTLING_MS);
  const pidsOf = new Map<RestartableCluster, readonly number[]>();
  for (const cluster of clusters) {
    pidsOf.set(
      cluster,
      (await cluster.members()).map(({ pid }) => pid),
    );
  }
  const begin = performance.now();
  const before = clusters.map((cluster) => pidsOf.get(cluster)!.map(cpuTimeUs));
  await sleep(MEASURED_MS);
  const elapsedUs = (performance.now() - begin) * 1000;
  return clusters.map((cluster, at) => {
    const pids = pidsOf.get(cluster)!;
    const used = pids.map((pid, member) => cpuTimeUs(pid) - (before[at]?.[member] ?? 0));
    const figures = {
      name: cluster.name,
      processorPercent: used.map((us) => (100 * us) / elapsedUs),
      residentMb: pids.map((pid) => residentMb(pid)),
    };
    const percent = figures.processorPercent.map((each) => each.toFixed(2)).join(", ");
    const megabytes = figures.residentMb.map((each) => each.toFixed(0)).join(", ");
    log(`${cluster.name}: ${percent} % of a core, ${megabytes} MB`);
    return figures;
  });
}
