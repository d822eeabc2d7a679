/**
 * Generates load with etcd's Go client, which uses far less CPU than grpc-js, so that the servers
 * are the bottleneck. Falls back to load.ts if the client cannot be built.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildGoProgram } from "./go-build.ts";
import { runLoad, type LoadOptions, type LoadResult } from "./load.ts";

const execute = promisify(execFile);

export interface LoadClient {
  /** Names the load generator and, for the fallback, the reason for using it. */
  readonly description: string;
  run(load: LoadOptions): Promise<LoadResult>;
}

/** Builds the Go client in `directory`. Go's build cache makes repeated builds fast. */
export async function createLoadClient(directory: string): Promise<LoadClient> {
  const program = join(directory, "bench-client");
  try {
    await buildGoProgram(join(import.meta.dirname, "client"), program);
  } catch (error) {
    return {
      description: `The load generator is grpc-js, which may be the bottleneck, because etcd's Go client cannot be built: ${(error as Error).message}`,
      run: runLoad,
    };
  }
  return {
    description: "The load generator is etcd's Go client.",
    async run({ addresses, operation, clients, seconds, valueBytes, keys }) {
      const { stdout } = await execute(program, [
        `-endpoints=${addresses.join(",")}`,
        `-operation=${operation}`,
        `-clients=${clients}`,
        `-duration=${seconds}s`,
        `-value-bytes=${valueBytes}`,
        `-keys=${keys}`,
      ]);
      return JSON.parse(stdout) as LoadResult;
    },
  };
}
