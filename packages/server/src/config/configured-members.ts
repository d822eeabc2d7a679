/** Builds the initial Raft configuration from `peers`, for a node whose log has none yet. */
import type { Configuration } from "@raftarium/node";
import type { NodeConfig } from "./load.ts";

export function configuredMembers({ peers }: Pick<NodeConfig, "peers">): Configuration {
  const addresses = Object.fromEntries(peers.map(({ id, address }) => [id, address]));
  return { voters: peers.map(({ id }) => id), votersOutgoing: [], learners: [], addresses };
}
