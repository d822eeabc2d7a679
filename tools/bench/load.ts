/**
 * A closed-loop load generator: each client sends its next request when it receives the previous
 * response.
 */
import { Client, credentials } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";

/** `cas` is a compare-and-swap, and `lock` takes and releases a lock. Only puts and gets work without Go. */
export type Operation = "put" | "get" | "cas" | "lock" | "get-all" | "backup";

export interface LoadOptions {
  /** Connections are distributed over these addresses round-robin. */
  readonly addresses: readonly string[];
  readonly operation: Operation;
  readonly clients: number;
  readonly seconds: number;
  readonly valueBytes: number;
  readonly keys: number;
}

export interface LoadResult {
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly count: number;
  readonly errors: number;
  readonly firstError?: string;
}

/** The number of clients that share one connection. */
const CLIENTS_PER_CONNECTION = 64;

export async function runLoad(options: LoadOptions): Promise<LoadResult> {
  if (options.operation !== "put" && options.operation !== "get") {
    throw new Error(
      `--operations: expected put or get without etcd's Go client, got ${options.operation}; install Go`,
    );
  }
  const { addresses } = options;
  const connections = Array.from(
    { length: Math.max(addresses.length, Math.ceil(options.clients / CLIENTS_PER_CONNECTION)) },
    (_, index) =>
      new Client(addresses[index % addresses.length] as string, credentials.createInsecure(), {
        // Without this option, grpc-js shares one connection among all clients of an address.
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
      if (sentAt >= until) return;
      // The stride is coprime with the number of keys, so every key is visited, in scattered order.
      next = (next + 7919) % keys.length;
      const key = keys[next]!;
      const call = { deadline: Date.now() + 30_000 };
      try {
        if (options.operation === "get") await callUnary(client, KV.method.range, { key }, call);
        else await callUnary(client, KV.method.put, { key, value }, call);
        latencies.push(performance.now() - sentAt);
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

/** Returns the given quantile, or NaN if there are no values. */
export function quantile(values: readonly number[], fraction: number): number {
  const sorted = Float64Array.from(values).toSorted();
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))] ?? Number.NaN;
}
