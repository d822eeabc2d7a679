/** Compares member addresses. An address is a comma-separated list of `host:port` endpoints. */
import type { Configuration, NodeId } from "@raftarium/raft";

export function endpointsOf(address: string): string[] {
  return address.split(",");
}

/**
 * Returns true if `address`, as reported by a node, has at least one endpoint in common with
 * `expected`. An endpoint without a host, such as `:7101`, matches that port on any host name.
 */
export function isSameAddress(address: string, expected: string): boolean {
  if (address === expected) return true;
  const endpoints = endpointsOf(expected);
  return endpointsOf(address).some((own) =>
    endpoints.some((endpoint) => own === endpoint || (!hasHost(own) && endpoint.endsWith(own))),
  );
}

/** Returns true if a member other than `nodeId` has one of the endpoints of `address`. */
export function isAddressTaken(
  { addresses }: Configuration,
  nodeId: NodeId,
  address: string,
): boolean {
  return Object.entries(addresses).some(
    ([other, taken]) => Number(other) !== nodeId && isSameAddress(address, taken),
  );
}

/** Returns true if `address` keeps every endpoint of `before`, so that it can only add endpoints. */
export function keepsEndpoints(before: string, address: string): boolean {
  const endpoints = endpointsOf(address);
  return endpointsOf(before).every((endpoint) => endpoints.includes(endpoint));
}

/** Returns false for the address of a node that listens on all interfaces, such as `:7101`. */
export function hasHost(address: string): boolean {
  return !address.startsWith(":");
}
