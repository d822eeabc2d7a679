/** Builds the initial Raft configuration from `peers`, for a node whose log has none yet. */
import { withTombstones, type Configuration } from "@raftarium/node";
import type { NodeConfig } from "./load.ts";

export function configuredMembers({ peers }: Pick<NodeConfig, "peers">): Configuration {
  const addresses = Object.fromEntries(peers.map(({ id, address }) => [id, address]));
  const voters = peers.map(({ id }) => id);
  return withTombstones(null, { voters, votersOutgoing: [], learners: [], addresses });
}
