/**
 * Measures each node's memory with a million keys, and the CPU time that a node needs to recover
 * after SIGKILL.
 */
import { Client, credentials } from "@grpc/grpc-js";
import { retryOn, NOT_SERVING } from "../../test/e2e/processes/spawn.ts";
import type { RestartableCluster } from "./compare.ts";
import { VALUE_BYTES, fill } from "./fill.ts";
import { appliedIndex, cpuTimeUs, residentMb } from "./node-stats.ts";

const KEYS = 1_000_000;
const KEYS_PER_LINE = 100_000;
/**
 * The step between consecutively written keys. It is coprime with the number of keys, so each key
 * is written once, in scattered order.
 */
const STRIDE = 7919;

export interface LargeStoreResult {
  readonly name: string;
  readonly residentMb: readonly number[];
  readonly restartSeconds: number;
}

export async function measureLargeStore(
  clusters: readonly RestartableCluster[],
  log: (line: string) => void,
): Promise<LargeStoreResult[]> {
  const figures: LargeStoreResult[] = [];
  for (const cluster of clusters) {
    const { name } = cluster;
    const members = await cluster.members();
    const client = new Client(members[0]!.address, credentials.createInsecure());
    const begunMs = performance.now();
    const keyOf = (at: number): string => {
      if (at % KEYS_PER_LINE === 0) {
        const seconds = ((performance.now() - begunMs) / 1000).toFixed(0);
        log(`${name}: wrote ${at} of ${KEYS} keys in ${seconds} s`);
      }
      return `key-${String((at * STRIDE) % KEYS).padStart(8, "0")}`;
    };
    await fill(client, KEYS, keyOf).finally(() => client.close());
    const resident = members.map(({ pid }) => residentMb(pid));
    const restartSeconds = await measureRestart(cluster);
    figures.push({ name, residentMb: resident, restartSeconds });
    log(
      `${name}: ${KEYS} keys of ${VALUE_BYTES} bytes: ` +
        `${resident.map((mb) => mb.toFixed(0)).join(", ")} MB resident; ` +
        `recovery after a restart took ${restartSeconds.toFixed(1)} s of CPU time`,
    );
  }
  return figures;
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
