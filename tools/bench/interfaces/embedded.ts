/** Measures a large query and many proposals at embedded nodes. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@raftarium/supervisor";
import { buildHashicorp, measureEmbedded } from "../embedded/measure.ts";
import { quantile } from "../load.ts";
import { formatRatio } from "../ratio.ts";
import { requireBuild, type RowContext } from "./row.ts";

export async function measureQuery({ directory, dist }: RowContext): Promise<string> {
  const [port] = await freePorts(1);
  const { stdout } = await promisify(execFile)(process.execPath, [
    join(import.meta.dirname, "query-worker.mjs"),
    pathToFileURL(join(dist, "lib/server.js")).href,
    `127.0.0.1:${port}`,
    directory,
  ]);
  const blocksMs = JSON.parse(stdout) as number[];
  const [medianMs, worstMs] = [0.5, 1].map((share) => quantile(blocksMs, share).toFixed(0));
  return `blocks its node for ${medianMs} ms, and at worst for ${worstMs} ms`;
}

export async function measureProposals({ directory }: RowContext): Promise<string> {
  await requireBuild("hashicorp/raft", buildHashicorp(directory));
  const only = ["raftarium", "hashicorpJson"];
  const load = { clients: [1000], seconds: 1, rounds: 12, warmUpSeconds: 15 };
  const options = { ...load, only, connect: false, baselines: [] };
  const { rows } = await measureEmbedded(directory, options, () => {});
  const { throughput } = rows[0]!.comparisons[0]!;
  return `${formatRatio(throughput)} times the throughput of tuned hashicorp/raft with JSON commands`;
}
