/** Implements `--bootstrap`, which prepares empty data directories to found a cluster. */
import { resolve } from "node:path";
import { isBlank } from "@raftarium/node";
import { createLog, type Log } from "../base/logger.ts";
import { configuredAddresses } from "../config/configured-members.ts";
import type { NodeConfig } from "../config/load.ts";
import { writeFounders } from "../data-dir/founders.ts";
import { openDataDirectory } from "../data-dir/open.ts";

/** Returns the report to print. Rejects with a message for the operator if the node has data. */
export function bootstrap(config: NodeConfig, log: Log): Promise<string> {
  return bootstrapAll([config], log);
}

/**
 * Bootstraps no node if any of them has data, because the empty directories are then lost disks of
 * an existing cluster.
 */
export async function bootstrapAll(configs: readonly NodeConfig[], log?: Log): Promise<string> {
  const opened: Awaited<ReturnType<typeof openDataDirectory>>[] = [];
  try {
    for (const config of configs) {
      const action = `cannot bootstrap node ${config.id}`;
      if (config.join) {
        throw new Error(
          `${action}: expected a founder, found join: true; start it without --bootstrap`,
        );
      }
      const data = await openDataDirectory(config, log ?? createLog("warn", config.id), null);
      opened.push(data);
      if (!isBlank(data.storage.recovered)) {
        throw new Error(
          `${action}: expected ${resolve(config.dataDir)} to be empty, found a member's data; ` +
            "start it without --bootstrap, and replace any member that has lost its data",
        );
      }
    }
    for (const config of configs) {
      const founders = configuredAddresses(config);
      writeFounders(config.dataDir, { founders, predatesIds: false, isProvisional: false });
    }
  } finally {
    for (const data of opened) await data.close();
  }
  return `${configs.map(describeFounder).join("\n")}

${configs.length === 1 ? "The node" : "Each node"} can start now. If it ever loses its data, replace the member, and do not bootstrap it again.`;
}

function describeFounder({ id, cluster, dataDir, peers }: NodeConfig): string {
  return `node ${id} of the new cluster ${cluster}, in ${resolve(dataDir)}
  voters  ${peers.map((peer) => peer.id).join(", ")}`;
}
