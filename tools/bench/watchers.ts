/**
 * Measures the overhead of watches by comparing a node's CPU time per put with 100 watchers and
 * with none.
 */
import { Client, credentials } from "@grpc/grpc-js";
import { KV, Watch } from "@raftarium/protocol/etcd";
import { callUnary, toMethodDefinition } from "@raftarium/grpc";
import { startCluster, type Member } from "../../test/e2e/processes/cluster.ts";
import { eventually } from "../../test/e2e/processes/spawn.ts";
import { cpuTimeUs } from "./node-stats.ts";

const WATCHERS = 100;
/** Watchers share connections, as the watchers of one program would. */
const WATCHERS_PER_CLIENT = 10;
const PUTS = 5000;
const WRITERS = 16;
const VALUE = new Uint8Array(256);
const KEY = new TextEncoder().encode("k");
const END = new TextEncoder().encode("l");

export interface WatcherResult {
  /** The node's CPU time per put without watchers, in microseconds. */
  readonly aloneUs: number;
  readonly watchedUs: number;
}

export async function measureWatchers(
  directory: string,
  log: (line: string) => void,
): Promise<WatcherResult> {
  const cluster = await startCluster(1, { log: { level: "warn" } }, directory);
  try {
    const figures = await measureAt(await cluster.leader());
    const { aloneUs, watchedUs } = figures;
    log(
      `CPU time per put: ${aloneUs.toFixed(0)} us, with ${WATCHERS} watchers ` +
        `${watchedUs.toFixed(0)} us (x ${(watchedUs / aloneUs).toFixed(2)})`,
    );
    return figures;
  } finally {
    await cluster.close();
  }
}

async function measureAt({ client, address, process }: Member): Promise<WatcherResult> {
  let responses = 0;
  const write = async (count: number): Promise<void> => {
    for (let left = count; left > 0; left -= 1) {
      await callUnary(client, KV.method.put, { key: KEY, value: VALUE });
    }
  };
  const writeAll = async (count: number): Promise<void> => {
    await Promise.all(Array.from({ length: WRITERS }, () => write(count / WRITERS)));
  };
  const measure = async (watchers: number): Promise<number> => {
    // Warm up, so that V8 has compiled the hot code.
    await writeAll(PUTS);
    const before = cpuTimeUs(process!.pid);
    responses = 0;
    await writeAll(PUTS);
    await eventually("the watch responses", () => responses >= watchers || undefined);
    return (cpuTimeUs(process!.pid) - before) / PUTS;
  };
  const aloneUs = await measure(0);
  const clients = Array.from(
    { length: WATCHERS / WATCHERS_PER_CLIENT },
    () =>
      new Client(address, credentials.createInsecure(), { "grpc.use_local_subchannel_pool": 1 }),
  );
  const { path, requestSerialize } = toMethodDefinition(Watch.method.watch);
  for (let index = 0; index < WATCHERS; index += 1) {
    const call = clients[index % clients.length]!.makeBidiStreamRequest(
      path,
      requestSerialize,
      (bytes: Buffer) => bytes.length,
    );
    call.on("data", () => (responses += 1));
    call.on("error", () => undefined);
    call.write({ requestUnion: { case: "createRequest", value: { key: KEY, rangeEnd: END } } });
  }
  await eventually("all watches to be created", () => responses >= WATCHERS || undefined);
  const watchedUs = await measure(WATCHERS);
  for (const each of clients) each.close();
  return { aloneUs, watchedUs };
}
