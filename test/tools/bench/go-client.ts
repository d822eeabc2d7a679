/**
 * etcd's own Go client as the load: it takes a fraction of the processor time that grpc-js does, so
 * that the servers are the limit. Where there is no Go, load.ts has to do.
 */
import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { runLoad, type LoadOptions, type LoadResult } from "./load.ts";

const execute = promisify(execFile);

export interface LoadClient {
  /** What it is, and why. */
  readonly description: string;
  run(load: LoadOptions): Promise<LoadResult>;
}

/** Builds it below `directory`; Go itself keeps what it compiled. */
export async function createLoadClient(directory: string): Promise<LoadClient> {
  const program = join(directory, "bench-client");
  mkdirSync(directory, { recursive: true });
  try {
    await execute("go", ["build", "-buildvcs=false", "-o", program, "."], {
      cwd: join(import.meta.dirname, "client"),
    });
  } catch (error) {
    const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
    const reason = code === "ENOENT" ? "there is no `go` on PATH" : stderr.trim().split("\n")[0];
    return {
      description: `load by grpc-js, which is itself a limit: etcd's Go client can't be built (${reason})`,
      run: runLoad,
    };
  }
  return {
    description: "load by etcd's own Go client",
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
