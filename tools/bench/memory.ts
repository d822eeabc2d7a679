/** Measures the resident memory under puts over 10,000 keys, of three nodes or of a bare server. */
import { join } from "node:path";
import { chooseNodeFlags } from "@raftarium/system/node-flags";
import type { TestCluster } from "../../test/e2e/processes/cluster.ts";
import { eventually, startChildProcess, stopChildProcess } from "../../test/e2e/processes/spawn.ts";
import type { LoadClient } from "./go-client.ts";
import { runLoad } from "./load.ts";
import { residentMb } from "./node-stats.ts";

const PUTS = 1_000_000;
const KEYS = 10_000;
const CLIENTS = 512;
/** How long the load runs between two progress lines. */
const INTERVAL_SECONDS = 10;

export interface MemoryResult {
  readonly idleMb: readonly number[];
  readonly loadedMb: readonly number[];
  /** The peak resident memory of each node. */
  readonly peakMb: readonly number[];
  readonly puts: number;
}

function residentOf(cluster: TestCluster, field?: "VmHWM"): number[] {
  return cluster.members.map(({ process: running }) => residentMb(running?.pid ?? 0, field));
}

const megabytes = (values: readonly number[]): string =>
  `${values.map((mb) => mb.toFixed(0)).join(", ")} MB`;

export async function measureMemory(
  cluster: TestCluster,
  log: (line: string) => void,
): Promise<MemoryResult> {
  const leader = await cluster.leader();
  const idleMb = residentOf(cluster);
  log(`idle ${megabytes(idleMb)}`);
  let puts = 0;
  while (puts < PUTS) {
    const { count } = await runLoad({
      addresses: [leader.address],
      operation: "put",
      clients: CLIENTS,
      seconds: INTERVAL_SECONDS,
      valueBytes: 256,
      keys: KEYS,
    });
    puts += count;
    log(`${puts} puts, resident ${megabytes(residentOf(cluster))}`);
  }
  const peakMb = residentOf(cluster, "VmHWM");
  log(`peak ${megabytes(peakMb)}`);
  return { idleMb, loadedMb: residentOf(cluster), peakMb, puts };
}

/** Measures how much of a node's memory Node.js and grpc-js need even without Raft and a store. */
export async function measureBareServer(
  client: LoadClient,
  log: (line: string) => void,
): Promise<{ peakMb: number; puts: number }> {
  const program = join(import.meta.dirname, "bare-server.mjs");
  const server = startChildProcess(process.execPath, [...chooseNodeFlags(), program]);
  try {
    const port = await eventually("the port", () => /port (\d+)/.exec(server.output())?.[1]);
    const load = {
      operation: "put",
      clients: 64,
      seconds: 20,
      valueBytes: 256,
      keys: KEYS,
    } as const;
    const { count } = await client.run({ ...load, addresses: [`127.0.0.1:${port}`] });
    const peakMb = residentMb(server.pid, "VmHWM");
    log(`${count} puts, peak ${megabytes([peakMb])}`);
    return { peakMb, puts: count };
  } finally {
    await stopChildProcess(server);
  }
}
