/** Measures a cluster with tens of thousands of watches, beside etcd if requested. */
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { bytesOf, prefixEnd } from "@raftarium/bytes";
import { callUnary, toMethodDefinition } from "@raftarium/grpc";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { startCluster } from "../../../test/e2e/processes/cluster.ts";
import { startEtcd } from "../etcd.ts";
import { cpuTimeUs, residentMb } from "../node-stats.ts";
import { WatchConnection, encodeCreations, type WatchedRange } from "./connection.ts";
import { scrapeWithNewStalls } from "../scrape.ts";

const WRITERS = 64;
const PUTS_PER_ROUND = 6400;
const ROUNDS = 5;
const VALUE = new Uint8Array(256);
/** The time that a node gets to finish background work, such as removing closed watches. */
const SETTLE_MS = 500;

/** The leader of a cluster. */
interface Target {
  readonly name: "raftarium" | "etcd";
  readonly address: string;
  readonly pid: number;
  readonly client: Client;
}

type Figures = Record<string, number | boolean>;

const SCENARIOS: Record<string, (target: Target) => Promise<Figures>> = {
  "20 clients open 2,500 watches each, and disconnect": openInBurst,
  "puts beside 20,000 prefix watches": putBesideWatches,
  "a delete of 2,000 keys and eight txns beside 20,000 prefix watches": deleteBesideWatches,
  "a 1 MiB put to 10,000 watches of one client": putToManyWatches,
};

export async function measureManyWatches(
  directory: string,
  options: { readonly againstEtcd: boolean; readonly only: string },
  log: (line: string) => void,
): Promise<Record<string, Figures>> {
  const results: Record<string, Figures> = {};
  const measureAll = async (name: Target["name"], address: string, pid: number): Promise<void> => {
    const target = {
      name,
      address,
      pid,
      client: new Client(address, credentials.createInsecure()),
    };
    for (const [scenario, measure] of Object.entries(SCENARIOS)) {
      // etcd would copy the large value for each watch, which takes gigabytes.
      if (!scenario.includes(options.only) || (name === "etcd" && measure === putToManyWatches)) {
        continue;
      }
      const term = await termOf(target);
      const figures = { ...(await measure(target)), hadElection: (await termOf(target)) !== term };
      results[`${name}: ${scenario}`] = figures;
      log(`${name}: ${scenario}: ${Object.entries(figures).map(formatFigure).join(", ")}`);
    }
    target.client.close();
  };
  const cluster = await startCluster(3, { log: { level: "warn" } }, join(directory, "many"));
  try {
    const { address, process } = await cluster.leader();
    await measureAll("raftarium", address, process!.pid);
  } finally {
    await cluster.close();
  }
  if (!options.againstEtcd) return results;
  const etcd = await startEtcd(join(directory, "etcd"), 3);
  try {
    await measureAll("etcd", etcd.members[0]!.address, etcd.members[0]!.pid);
  } finally {
    await etcd.close();
  }
  return results;
}

function formatFigure([name, value]: [string, number | boolean]): string {
  return `${name} ${typeof value === "number" ? Number(value.toPrecision(3)) : value}`;
}

async function openInBurst(target: Target): Promise<Figures> {
  const creations = times(20).map((client) => encodeCreations(prefixes(`${client}-`, 2500)));
  await takeStall(target);
  const startedMs = performance.now();
  const connections = creations.map((each) => new WatchConnection(target.address, each));
  await Promise.all(connections.map((each) => each.received(2500)));
  const openMs = performance.now() - startedMs;
  for (const connection of connections) connection.close();
  await setTimeout(2 * SETTLE_MS);
  return { openMs, ...(await takeStall(target)) };
}

/** Alternates rounds with and without the watches, and reports the median ratios. */
async function putBesideWatches(target: Target): Promise<Figures> {
  const round = async (): Promise<{ ms: number; cpuUs: number }> => {
    await setTimeout(SETTLE_MS);
    const [startedMs, startedUs] = [performance.now(), cpuTimeUs(target.pid)];
    const write = async (writer: number): Promise<void> => {
      // The keys sort among the watched prefixes, so that a lookup descends the whole index.
      const key = bytesOf(`svc/${writer * 300}.`);
      for (let count = 0; count < PUTS_PER_ROUND / WRITERS; count += 1) {
        await callUnary(target.client, KV.method.put, { key, value: VALUE });
      }
    };
    await Promise.all(times(WRITERS).map(write));
    return { ms: performance.now() - startedMs, cpuUs: cpuTimeUs(target.pid) - startedUs };
  };
  await round();
  const rates: number[] = [];
  const costs: number[] = [];
  for (let count = 0; count < ROUNDS; count += 1) {
    const alone = await round();
    const watched = await withPrefixWatches(target, round);
    rates.push(alone.ms / watched.ms);
    costs.push(watched.cpuUs / alone.cpuUs);
  }
  return { rateRatio: median(rates), cpuRatio: median(costs) };
}

/** Reports the time without the watches too, because the writes themselves take most of it. */
async function deleteBesideWatches(target: Target): Promise<Figures> {
  const { path, requestSerialize } = toMethodDefinition(KV.method.txn);
  // The txns are encoded in advance, so that the client's own work is not measured.
  const txnOf = (prefix: string, count: number): Buffer => {
    const success = times(count).map((at) => ({
      request: { case: "requestPut" as const, value: { key: bytesOf(`${prefix}/${at}`) } },
    }));
    return requestSerialize({ success });
  };
  const send = (txn: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      const done = (error: Error | null): void => (error === null ? resolve() : reject(error));
      target.client.makeUnaryRequest(path, unchanged, unchanged, txn, done);
    });
  const fills = times(16).map((at) => txnOf(`deleted/${at}`, 125));
  const txns = times(8).map((at) => txnOf(`written/${at}`, 128));
  const measure = async (): Promise<number> => {
    const durationsMs: number[] = [];
    for (let count = 0; count < ROUNDS; count += 1) {
      for (const fill of fills) await send(fill);
      await setTimeout(SETTLE_MS / 5);
      const startedMs = performance.now();
      const deleted = callUnary(target.client, KV.method.deleteRange, prefixRange("deleted/"));
      await Promise.all([deleted, ...txns.map(send)]);
      durationsMs.push(performance.now() - startedMs);
    }
    return median(durationsMs);
  };
  await measure();
  const aloneMs = await measure();
  await takeStall(target);
  const watchedMs = await withPrefixWatches(target, measure);
  return { watchedMs, aloneMs, ...(await takeStall(target)) };
}

const unchanged = (bytes: Buffer): Buffer => bytes;

/** The client first reads nothing, and then reads all ten gigabytes. */
async function putToManyWatches(target: Target): Promise<Figures> {
  const [key, count] = [bytesOf("large"), 10_000];
  const creations = encodeCreations(times(count).map(() => ({ key })));
  const connection = new WatchConnection(target.address, creations);
  await connection.received(count);
  connection.stream.pause();
  await takeStall(target);
  const beforeMb = residentMb(target.pid);
  await callUnary(target.client, KV.method.put, { key, value: new Uint8Array(1 << 20) });
  await setTimeout(2 * SETTLE_MS);
  const unreadGrowthMb = residentMb(target.pid) - beforeMb;
  connection.stream.resume();
  let readGrowthMb = 0;
  while (connection.responseCount < 2 * count && !connection.stream.closed) {
    await setTimeout(100);
    readGrowthMb = Math.max(readGrowthMb, residentMb(target.pid) - beforeMb);
  }
  const delivered = connection.responseCount - count;
  connection.close();
  return { unreadGrowthMb, readGrowthMb, delivered, ...(await takeStall(target)) };
}

async function withPrefixWatches<Result>(
  target: Target,
  run: () => Promise<Result>,
): Promise<Result> {
  const connection = new WatchConnection(target.address, encodeCreations(prefixes("", 20_000)));
  try {
    await connection.received(20_000);
    return await run();
  } finally {
    connection.close();
  }
}

/** Returns the longest event loop stall since the last call. etcd has no such metric. */
async function takeStall({ name, address }: Target): Promise<Figures> {
  if (name === "etcd") return {};
  const text = await scrapeWithNewStalls(address);
  const seconds = /^raftarium_stall_processor_seconds\S* (\S+)/m.exec(text)?.[1];
  return { stallCpuMs: Number(seconds) * 1000 };
}

async function termOf({ client }: Target): Promise<bigint> {
  return (await callUnary(client, Maintenance.method.status, {})).raftTerm;
}

function prefixes(name: string, count: number): WatchedRange[] {
  return times(count).map((at) => prefixRange(`svc/${name}${at}/`));
}

function prefixRange(prefix: string): Required<WatchedRange> {
  const key = bytesOf(prefix);
  return { key, rangeEnd: prefixEnd(key) };
}

function times(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at);
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!;
}
