/** The cases of `pnpm bench --large`: a million keys, paginated lists, and many leases. */
import { Client, credentials } from "@grpc/grpc-js";
import { retryOn, NOT_SERVING } from "../../test/e2e/processes/spawn.ts";
import type { RestartableCluster } from "./compare.ts";
import { VALUE_BYTES, fill, scatteredKey } from "./fill.ts";
import { measureLeases } from "./many-leases.ts";
import { appliedIndex, cpuTimeUs, residentMb } from "./node-stats.ts";
import { measureList } from "./paged-list.ts";

const KEYS = 1_000_000;
const KEYS_PER_LINE = 100_000;

type Log = (line: string) => void;
type LargeCase = (cluster: RestartableCluster, log: Log) => Promise<object>;

const CASES: Readonly<Record<string, LargeCase>> = {
  million: measureMillionKeys,
  "list-small": async (cluster, log) => ({
    listSmall: await measureList(cluster, { valueBytes: 100 }, log),
  }),
  "list-large": async (cluster, log) => ({
    listLarge: await measureList(cluster, { valueBytes: 2000 }, log),
  }),
  "list-leased": async (cluster, log) => ({
    listLeased: await measureList(cluster, { valueBytes: 100, isLeased: true }, log),
  }),
  leases: async (cluster, log) => ({ leases: await measureLeases(cluster, log) }),
};

/** Runs each case on new clusters, and returns one object for each system, with all its figures. */
export async function measureLargeStore(
  withClusters: (
    run: (clusters: readonly RestartableCluster[]) => Promise<void>,
  ) => Promise<unknown>,
  only: string,
  log: Log,
): Promise<object[]> {
  const cases = Object.entries(CASES).filter(([name]) => name.includes(only));
  if (cases.length === 0)
    throw new Error(`--only: expected one of ${Object.keys(CASES).join(", ")}, got ${only}`);
  const figures: object[] = [];
  for (const [, measure] of cases) {
    await withClusters(async (clusters) => {
      for (const [at, cluster] of clusters.entries())
        figures[at] = { name: cluster.name, ...figures[at], ...(await measure(cluster, log)) };
    });
  }
  return figures;
}

/** Measures each node's memory, and the CPU time that a node needs to recover after SIGKILL. */
async function measureMillionKeys(
  cluster: RestartableCluster,
  log: Log,
): Promise<{ residentMb: number[]; restartSeconds: number }> {
  const { name } = cluster;
  const members = await cluster.members();
  const client = new Client(members[0]!.address, credentials.createInsecure());
  const begunMs = performance.now();
  const keyOf = (at: number): string => {
    if (at % KEYS_PER_LINE === 0) {
      const seconds = ((performance.now() - begunMs) / 1000).toFixed(0);
      log(`${name}: wrote ${at} of ${KEYS} keys in ${seconds} s`);
    }
    return scatteredKey(at, KEYS);
  };
  await fill(client, KEYS, keyOf).finally(() => client.close());
  const resident = members.map(({ pid }) => residentMb(pid));
  const restartSeconds = await measureRestart(cluster);
  log(
    `${name}: ${KEYS} keys of ${VALUE_BYTES} bytes: ` +
      `${resident.map((mb) => mb.toFixed(0)).join(", ")} MB resident; ` +
      `recovery after a restart took ${restartSeconds.toFixed(1)} s of CPU time`,
  );
  return { residentMb: resident, restartSeconds };
}

/** Restarts a member and returns the CPU seconds it uses to reach its previous applied index. */
async function measureRestart({ members, restartLast }: RestartableCluster): Promise<number> {
  const { address } = (await members()).at(-1)!;
  const applied = async (): Promise<number> => {
    const client = new Client(address, credentials.createInsecure());
    return appliedIndex(client).finally(() => client.close());
  };
  // Retry, because on a busy host the member may still be writing the backlog of keys.
  const before = await retryOn(NOT_SERVING, "the applied index of the last member", applied);
  const pid = await restartLast();
  await retryOn(
    NOT_SERVING,
    "the restarted member to reach its previous applied index",
    async () => ((await applied()) >= before ? true : undefined),
    120_000,
  );
  return cpuTimeUs(pid) / 1e6;
}
