/**
 * Measures the overhead of observation by comparing three unobserved nodes with a playground that
 * runs in real time while a headless client reads its observations.
 */
import { join } from "node:path";
import { startCluster } from "../../test/e2e/processes/cluster.ts";
import { startPlayground } from "../../test/e2e/processes/playground.ts";
import { AB_COMPARISON, compare, benchClusters, type ComparisonRow } from "./compare.ts";
import { startObserverClient, type ObservationCounts } from "./observer-client.ts";

export async function measureObservers(
  directory: string,
  log: (line: string) => void,
): Promise<{ readonly rows: readonly ComparisonRow[]; readonly counts: ObservationCounts }> {
  const cluster = await startCluster(3, { log: { level: "warn" } }, join(directory, "alone"));
  const playground = await startPlayground(["--nodes", "3", "--speed", "1"]);
  const observer = await startObserverClient(playground.url);
  try {
    const clusters = [
      {
        name: "watched",
        async members() {
          const leader = await playground.leader();
          const others = (await playground.nodes()).filter(({ id }) => id !== leader.id);
          return [leader, ...others].map(({ address, pid = 0 }) => ({ address, pid }));
        },
      },
      { ...benchClusters(cluster, null)[0]!, name: "alone" },
    ];
    const rows = await compare(clusters, AB_COMPARISON.client, AB_COMPARISON.shape, log);
    const counts = await observer.counts();
    const { received, omitted, gaps } = counts;
    log(`${received} observations received, ${omitted} omitted, ${gaps} gaps`);
    return { rows, counts };
  } finally {
    await observer.close();
    await playground.close();
    await cluster.close();
  }
}
