/** Implements `--bootstrap`, which prepares an empty data directory to found a cluster. */
import { resolve } from "node:path";
import { isBlank } from "@raftarium/node";
import type { Log } from "../base/logger.ts";
import { configuredAddresses } from "../config/configured-members.ts";
import type { NodeConfig } from "../config/load.ts";
import { writeFounders } from "../data-dir/founders.ts";
import { openDataDirectory } from "../data-dir/open.ts";

/** Returns the report to print. Rejects with a message for the operator if the node has data. */
export async function bootstrap(config: NodeConfig, log: Log): Promise<string> {
  const { id, cluster, peers } = config;
  const dataDir = resolve(config.dataDir);
  const action = `cannot bootstrap node ${id}`;
  if (config.join) {
    throw new Error(
      `${action}: expected a founder, found join: true; start it without --bootstrap`,
    );
  }
  const data = await openDataDirectory(config, log, null);
  try {
    if (!isBlank(data.storage.recovered)) {
      throw new Error(
        `${action}: expected ${dataDir} to be empty, found a member's data; start it without --bootstrap`,
      );
    }
    const founders = configuredAddresses(config);
    writeFounders(dataDir, { founders, predatesIds: false, isProvisional: false });
  } finally {
    await data.close();
  }
  return `node ${id} of the new cluster ${cluster}, in ${dataDir}
  voters  ${peers.map((peer) => peer.id).join(", ")}

The node can start now. If it ever loses its data, replace the member, and do not bootstrap it again.`;
}
