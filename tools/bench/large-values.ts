/** Measures puts of 1 MiB from 64 clients: throughput, errors and leader changes. */
import { compare, type BenchCluster, type ComparisonRow } from "./compare.ts";
import type { LoadClient } from "./go-client.ts";

export interface LargeValuesResult {
  readonly rows: readonly ComparisonRow[];
  /** The number of failed puts in all rounds, by cluster name. */
  readonly errors: Readonly<Record<string, number>>;
  readonly elections: number;
}

/** @param termOf returns the current term of the Raftarium cluster */
export async function measureLargeValues(
  clusters: readonly BenchCluster[],
  client: LoadClient,
  termOf: () => Promise<number>,
  log: (line: string) => void,
): Promise<LargeValuesResult> {
  const errors = Object.fromEntries(clusters.map(({ name }) => [name, 0]));
  const owners = new Map<string, string>();
  for (const { name, members } of clusters) {
    for (const { address } of await members()) owners.set(address, name);
  }
  const counting: LoadClient = {
    ...client,
    async run(load) {
      const result = await client.run({ ...load, clients: 64, valueBytes: 1024 * 1024, keys: 100 });
      errors[owners.get(load.addresses[0]!)!]! += result.errors;
      return result;
    },
  };
  // The rounds are short, because both stores keep every value as history.
  const shape = { clients: [64], seconds: 4, rounds: 6, warmUpSeconds: 3 };
  const firstTerm = await termOf();
  const rows = await compare(
    clusters,
    counting,
    { ...shape, operations: ["put"], targets: ["all"] },
    log,
  );
  const elections = (await termOf()) - firstTerm;
  const counts = Object.entries(errors).map(([name, count]) => `${name} ${count}`);
  log(`errors in all rounds: ${counts.join(", ")}; Raftarium's term rose by ${elections}`);
  return { rows, errors, elections };
}
