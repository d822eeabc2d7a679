/** Closed-loop load: each client sends its next request when the last one is answered. */
import { Client, credentials, type ChannelCredentials } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";

export type Operation = "put" | "get";

export interface LoadOptions {
  /** Connections go to them in turn. */
  readonly addresses: readonly string[];
  readonly operation: Operation;
  readonly clients: number;
  readonly seconds: number;
  readonly valueBytes: number;
  readonly keys: number;
  /** Left out: without TLS. */
  readonly trust?: ChannelCredentials | undefined;
  /** Ends it before its time. */
  readonly signal?: AbortSignal;
  /** Called with each answer, for rates within a run. */
  readonly onAnswer?: () => void;
}

export interface LoadResult {
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly count: number;
  readonly errors: number;
}

/** Clients that share one connection. */
const CLIENTS_PER_CONNECTION = 64;

export async function runLoad(options: LoadOptions): Promise<LoadResult> {
  const { addresses, trust = credentials.createInsecure() } = options;
  const connections = Array.from(
    { length: Math.max(addresses.length, Math.ceil(options.clients / CLIENTS_PER_CONNECTION)) },
    (_, index) =>
      new Client(addresses[index % addresses.length] as string, trust, {
        // Otherwise clients to one address share a connection behind our back.
        "grpc.use_local_subchannel_pool": 1,
      }),
  );
  const keys = Array.from({ length: options.keys }, (_, index) =>
    new TextEncoder().encode(`key-${String(index).padStart(8, "0")}`),
  );
  const value = new Uint8Array(options.valueBytes).fill(120);
  const latencies: number[] = [];
  let errors = 0;
  let next = 0;
  const started = performance.now();
  const until = started + options.seconds * 1000;

  const clientLoop = async (client: Client): Promise<void> => {
    for (;;) {
      const sentAt = performance.now();
      if (sentAt >= until || options.signal?.aborted === true) return;
      // A stride that shares no factor with the number of keys: all keys, in no order.
      next = (next + 7919) % keys.length;
      const key = keys[next]!;
      const call = { deadline: Date.now() + 30_000 };
      try {
        if (options.operation === "get") await callUnary(client, KV.method.range, { key }, call);
        else await callUnary(client, KV.method.put, { key, value }, call);
        latencies.push(performance.now() - sentAt);
        options.onAnswer?.();
      } catch {
        errors += 1;
      }
    }
  };

  await Promise.all(
    Array.from({ length: options.clients }, (_, index) =>
      clientLoop(connections[index % connections.length] as Client),
    ),
  );
  const seconds = (performance.now() - started) / 1000;
  for (const connection of connections) connection.close();
  return {
    operationsPerSecond: latencies.length / seconds,
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    count: latencies.length,
    errors,
  };
}

/** NaN if there are no values. */
export function quantile(values: readonly number[], fraction: number): number {
  const sorted = Float64Array.from(values).toSorted();
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))] ?? Number.NaN;
}

/** By throughput. */
export function median<Result extends LoadResult>(results: readonly Result[]): Result {
  const sorted = results.toSorted((a, b) => a.operationsPerSecond - b.operationsPerSecond);
  return sorted[Math.floor(sorted.length / 2)] as Result;
}
