/** Measures a list in pages at one revision, as Kubernetes reads it, under writes to its range. */
import { Client, credentials } from "@grpc/grpc-js";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import type { BenchCluster } from "./compare.ts";
import { fill, retryWhileBusy, scatteredKey } from "./fill.ts";
import { cpuTimeUs } from "./node-stats.ts";
import { withSteadyLoad } from "./steady-load.ts";

const KEYS = 300_000;
const KEYS_PER_PAGE = 500;
const WRITES_PER_SECOND = 100;

export interface ListResult {
  readonly seconds: number;
  /** The CPU time of the node that serves the list and receives the writes. */
  readonly cpuSeconds: number;
  readonly writesPerSecond: number;
}

export async function measureList(
  { name, members }: BenchCluster,
  { valueBytes, isLeased = false }: { readonly valueBytes: number; readonly isLeased?: boolean },
  log: (line: string) => void,
): Promise<ListResult> {
  const { address, pid } = (await members())[0]!;
  using cleanup = new DisposableStack();
  const client = new Client(address, credentials.createInsecure());
  cleanup.defer(() => client.close());
  const grant = () => callUnary(client, Lease.method.leaseGrant, { TTL: 3600n });
  const lease = isLeased ? (await retryWhileBusy(grant)).ID : 0n;
  const fields = { value: new Uint8Array(valueBytes).fill(120), lease };
  await fill(client, KEYS, (at) => scatteredKey(at, KEYS), fields);
  const put = (at: number) =>
    callUnary(client, KV.method.put, { key: Buffer.from(scatteredKey(at, KEYS)), ...fields });
  const result = await withSteadyLoad(WRITES_PER_SECOND, put, async () => {
    const [startMs, startUs] = [performance.now(), cpuTimeUs(pid)];
    await list(client);
    const seconds = (performance.now() - startMs) / 1000;
    return { seconds, cpuSeconds: (cpuTimeUs(pid) - startUs) / 1e6 };
  });
  log(
    `${name}: a list of ${KEYS} ${isLeased ? "leased keys" : "keys"} of ${valueBytes} bytes took ` +
      `${result.seconds.toFixed(1)} s, and ${result.cpuSeconds.toFixed(1)} s of the node's CPU ` +
      `time, under ${result.writesPerSecond.toFixed(0)} writes/s`,
  );
  return result;
}

async function list(client: Client): Promise<void> {
  const range = { key: Buffer.from("key-"), rangeEnd: Buffer.from("key.") };
  const request = { ...range, limit: BigInt(KEYS_PER_PAGE), revision: 0n };
  for (let remaining = KEYS; remaining > 0; remaining -= KEYS_PER_PAGE) {
    const page = await retryWhileBusy(() => callUnary(client, KV.method.range, request));
    if (page.count !== BigInt(remaining))
      throw new Error(`expected a page to count ${remaining} keys, got ${page.count}`);
    request.revision ||= page.header!.revision;
    request.key = Buffer.from([...page.kvs.at(-1)!.key, 0]);
  }
}
