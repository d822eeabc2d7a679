/**
 * Measures the overhead of observation. It compares a real-time playground, whose merged
 * observation stream a headless client reads, with three unobserved nodes.
 */
import { join } from "node:path";
import { startCluster } from "../../e2e/processes/cluster.ts";
import { startPlayground } from "../../e2e/processes/playground.ts";
import { BESIDE, compare, contenders, type Row } from "./against.ts";
import { startWatcher, type Counts } from "./watcher.ts";

export async function measureObservers(
  directory: string,
  say: (line: string) => void,
): Promise<{ readonly rows: readonly Row[]; readonly counts: Counts }> {
  const cluster = await startCluster(3, { log: { level: "warn" } }, join(directory, "alone"));
  const playground = await startPlayground(["--nodes", "3", "--speed", "1"]);
  const watcher = await startWatcher(playground.url);
  try {
    const sides = [
      {
        name: "watched",
        async members() {
          const leader = await playground.leader();
          const others = (await playground.nodes()).filter(({ id }) => id !== leader.id);
          return [leader, ...others].map(({ address, pid = 0 }) => ({ address, pid }));
        },
      },
      { ...contenders(cluster, null)[0]!, name: "alone" },
    ];
    const rows = await compare(sides, BESIDE.client, BESIDE.shape, say);
    const counts = await watcher.counts();
    const { received, omitted, gaps } = counts;
    say(`${received} observations received, ${omitted} omitted, ${gaps} gaps`);
    return { rows, counts };
  } finally {
    await watcher.close();
    await playground.close();
    await cluster.close();
  }
}
