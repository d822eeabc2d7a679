/** Creates the invariant checkers for a new or copied cluster. */
import { createInvariantChecker } from "@raftarium/checker";
import { ConfigurationChain } from "../checks/configuration-chain.ts";
import { bootstrapConfiguration } from "../environment/fleet.ts";
import { committedConfigurationOf } from "./copy.ts";
import type { ClusterCopy } from "./copy.ts";

export function createCheckers(nodeCount: number, copy: ClusterCopy | undefined) {
  const firstIds =
    copy?.nodes.map(({ nodeId }) => nodeId) ?? Array.from({ length: nodeCount }, (_, at) => at + 1);
  const first = { index: 0, configuration: bootstrapConfiguration(firstIds) };
  const { index, configuration } = copy === undefined ? first : committedConfigurationOf(copy);
  const { voters } = configuration;
  // Skip durability checks for a copy, because the durable state of its stopped nodes is unknown.
  const checker = createInvariantChecker({ voters, durability: copy === undefined });
  return { firstIds, checker, chain: new ConfigurationChain(configuration, checker, index) };
}
