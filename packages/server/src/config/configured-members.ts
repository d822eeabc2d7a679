/** Derives a node's address and its cluster's first members from the configuration file. */
import { endpointsOf, foundingConfiguration, type Configuration } from "@raftarium/node";
import { splitAddress } from "../base/address.ts";
import type { NodeConfig } from "./load.ts";

const ANY_HOST: ReadonlySet<string> = new Set(["0.0.0.0", "::"]);

export function configuredAddresses({
  peers,
}: Pick<NodeConfig, "peers">): Configuration["addresses"] {
  return Object.fromEntries(peers.map(({ id, address }) => [id, address]));
}

export function configuredMembers(config: Pick<NodeConfig, "peers">): Configuration {
  return foundingConfiguration(configuredAddresses(config));
}

/**
 * Returns the address at which peers reach this node: the node's entry in `peers` if that entry has
 * the port of `listen`, and otherwise `listen` itself. `:7101` means port 7101 of this host under
 * any name.
 */
export function ownAddress({
  id,
  listen,
  peers,
}: Pick<NodeConfig, "id" | "listen" | "peers">): string {
  const own = peers.find((peer) => peer.id === id)?.address;
  const { host, port } = splitAddress(listen);
  if (
    own !== undefined &&
    endpointsOf(own).some((endpoint) => splitAddress(endpoint).port === port)
  ) {
    return own;
  }
  return ANY_HOST.has(host) ? `:${port}` : listen;
}
