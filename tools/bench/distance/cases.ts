/** The cases of the benchmark at a distance. Each group gets a new cluster, whose links start fast. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { prefixEnd, type Outcome, type RaftClient } from "@raftarium/client";
import { Maintenance } from "@raftarium/protocol/etcd";
import { startLinkProxy, type Link } from "../../../test/support/link-proxy.ts";
import type { RestartableCluster } from "../compare.ts";
import type { LoadClient } from "../go-client.ts";
import type { Operation } from "../load.ts";

export interface DistanceContext {
  readonly cluster: RestartableCluster;
  readonly leader: string;
  /** The member that `restartLast` restarts. */
  readonly follower: string;
  /** The link between the nodes. */
  readonly peerLink: Link;
  readonly distantLink: Link;
  readonly goClient: LoadClient;
  readonly connect: (address: string) => RaftClient;
}

/** The name of each case, and its duration in milliseconds. */
type Durations = AsyncGenerator<readonly [string, number]>;

export interface CaseGroup {
  readonly name: string;
  /** True if the nodes keep almost no log before their snapshots. */
  readonly compactsLog?: boolean;
  readonly run: (context: DistanceContext) => Durations;
}

export const CASE_GROUPS: readonly CaseGroup[] = [
  { name: "puts", run: puts },
  { name: "log", run: (context) => catchUp(context, "log", 25) },
  { name: "snapshot", compactsLog: true, run: (context) => catchUp(context, "snapshot", 100) },
  { name: "client", run: distantClient },
];

/** Even a node whose first snapshot is staggered takes it after the 1,000 large puts. */
export const SNAPSHOT_ENTRIES = 3000;
/** The API does not report when a snapshot has been written. */
const SNAPSHOT_WRITE_MS = 5000;
const CASE_SECONDS = 4;
const CATCH_UP_MS_MAX = 600_000;

async function* puts(context: DistanceContext): Durations {
  Object.assign(context.peerLink, context.distantLink);
  for (const [size, bytes] of Object.entries({ "256 B": 256, "100 kB": 1e5, "1 MiB": 2 ** 20 })) {
    for (const role of ["leader", "follower"] as const)
      yield [`put of ${size}, ${role}`, await goMedianMs(context, context[role], "put", bytes)];
  }
}

/** Times a restarted follower from its first 100 kB on the link until it serves the last key. */
async function* catchUp(context: DistanceContext, source: string, megabytes: number): Durations {
  const { cluster, leader, follower, peerLink, distantLink, connect } = context;
  const count = 10 * megabytes;
  let carriedBytes = 0;
  let startMs = Number.NaN;
  await cluster.restartLast(async () => {
    const writer = connect(leader);
    await store(writer, count, 1e5);
    if (source === "snapshot") await provokeSnapshot(writer);
    Object.assign(peerLink, distantLink).onBytes = (bytes): void => {
      if (carriedBytes < 1e5) startMs = performance.now();
      carriedBytes += bytes;
    };
  });
  const reader = connect(follower);
  const last = { key: `key-${count - 1}`, serializable: true, countOnly: true };
  while (ok(await reader.range(last)).count === 0n) {
    if (performance.now() - startMs > CATCH_UP_MS_MAX)
      throw new Error(`expected ${cluster.name} to catch up in ten minutes; raise --bandwidth`);
    await sleep(20);
  }
  yield [`catch-up, ${megabytes} MB of ${source}`, performance.now() - startMs];
}

/** Each system is used with its own client library, and its nodes are close to each other. */
async function* distantClient(context: DistanceContext): Durations {
  await store(context.connect(context.leader), 10, 1e6);
  const proxy = await startLinkProxy(context.leader, context.distantLink);
  const client = context.connect(proxy.address);
  const measure = (operation: Operation, ours: () => Promise<unknown>): Promise<number> =>
    context.cluster.name === "etcd"
      ? goMedianMs(context, proxy.address, operation, 1e6)
      : medianMs(ours);
  const readAll = async () => ok(await client.range({ key: "key-", rangeEnd: prefixEnd("key-") }));
  const backUp = async (): Promise<void> => {
    const { signal } = new AbortController();
    const chunks = await client.streams(0)(Maintenance.method.snapshot, signal, async function* () {
      yield {};
    });
    for await (const chunk of chunks) void chunk;
  };
  const value = randomBytes(1e6);
  const put = async () => ok(await client.put({ key: "key-0", value }));
  try {
    yield ["distant client reads 10 MB", await measure("get-all", readAll)];
    yield ["distant client backs up 10 MB", await measure("backup", backUp)];
    yield ["distant client puts 1 MB", await measure("put", put)];
  } finally {
    proxy.close();
  }
}

async function provokeSnapshot(client: RaftClient): Promise<void> {
  // Without this, etcd would also send the free pages of its database.
  ok(await client.call(Maintenance.method.defragment, {}));
  for (let count = 0; count < SNAPSHOT_ENTRIES; count += 100)
    await Promise.all(Array.from({ length: 100 }, async () => ok(await client.put({ key: "a" }))));
  await sleep(SNAPSHOT_WRITE_MS);
}

async function store(client: RaftClient, count: number, bytes: number): Promise<void> {
  const value = randomBytes(bytes);
  for (let at = 0; at < count; at += 1) ok(await client.put({ key: `key-${at}`, value }));
}

async function goMedianMs(
  { goClient }: DistanceContext,
  address: string,
  operation: Operation,
  valueBytes: number,
): Promise<number> {
  const load = { clients: 1, keys: 10, seconds: CASE_SECONDS };
  const result = await goClient.run({ ...load, addresses: [address], operation, valueBytes });
  if (result.errors > 0) throw new Error(`a ${operation} failed: ${result.firstError}`);
  return result.p50Ms;
}

/** As in the Go client, the first request opens the connection and is not measured. */
async function medianMs(request: () => Promise<unknown>): Promise<number> {
  await request();
  const durations: number[] = [];
  for (const endMs = performance.now() + 1000 * CASE_SECONDS; performance.now() < endMs;) {
    const startMs = performance.now();
    await request();
    durations.push(performance.now() - startMs);
  }
  return durations.toSorted((a, b) => a - b)[Math.floor(durations.length / 2)]!;
}

function ok<Value>(result: Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new Error(result.message);
  return result.value;
}
