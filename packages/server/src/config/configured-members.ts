/** The members as a node's file has them, for a cluster that has no log yet. */
import type { Configuration } from "@raftarium/node";
import type { NodeConfig } from "./load.ts";

export function configuredMembers({ peers }: Pick<NodeConfig, "peers">): Configuration {
  const addresses = Object.fromEntries(peers.map(({ id, address }) => [id, address]));
  return { voters: peers.map(({ id }) => id), votersOutgoing: [], learners: [], addresses };
}
