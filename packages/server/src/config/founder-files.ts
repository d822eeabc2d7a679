/** Compares the configuration files from which one command bootstraps or restores several nodes. */
import { resolve } from "node:path";
import { endpointsOf } from "@raftarium/node";
import { isLoopback, splitAddress } from "../base/address.ts";
import { ConfigError, type NodeConfig } from "./load.ts";

export interface FounderFile {
  /** The path of the configuration file, or an empty string for an embedded node. */
  readonly file: string;
  readonly config: NodeConfig;
}

/** Returns the settings that all founders of a cluster share, in a form that ignores their order. */
function listSharedSettings({ cluster, peers, stateMachine }: NodeConfig): Record<string, string> {
  const voters = peers
    .toSorted((a, b) => a.id - b.id)
    .map(({ id, address }) => `node ${id} at ${endpointsOf(address).toSorted().join()}`);
  return {
    cluster,
    peers: voters.join(", "),
    stateMachine: stateMachine === "kv" ? "kv" : "a module",
  };
}

function listOwnSettings({ id, dataDir }: NodeConfig): Record<string, string> {
  return { id: String(id), dataDir: resolve(dataDir) };
}

/** Returns an error message for each setting by which `config` is no further node of the cluster in `other`. */
export function listDisagreements(config: NodeConfig, other: FounderFile): string[] {
  const [shared, own] = [listSharedSettings(other.config), listOwnSettings(other.config)];
  return [
    ...Object.entries(listSharedSettings(config))
      .filter(([key, value]) => value !== shared[key])
      .map(([key, value]) => `${key}: expected ${shared[key]}, as in ${other.file}, got ${value}`),
    ...Object.entries(listOwnSettings(config))
      .filter(([key, value]) => value === own[key])
      .map(([key, value]) => `${key}: expected a unique value, got ${value}, as in ${other.file}`),
  ];
}

/** @throws ConfigError unless the files describe different nodes of one cluster */
export function requireOneCluster(nodes: readonly FounderFile[]): void {
  for (const [at, { file, config }] of nodes.entries()) {
    for (const other of nodes.slice(0, at)) {
      const errors = listDisagreements(config, other);
      if (errors.length > 0) throw new ConfigError(file, errors);
    }
  }
}

/** Returns the ids of the founders that have only loopback addresses, and so run on this host. */
export function listLocalFounders({ peers }: NodeConfig): number[] {
  return peers.filter(({ address }) => endpointsOf(address).every(isLocal)).map(({ id }) => id);
}

function isLocal(endpoint: string): boolean {
  return isLoopback(splitAddress(endpoint).host);
}
