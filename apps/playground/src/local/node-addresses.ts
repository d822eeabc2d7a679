/** Assigns listen addresses to local nodes. */
import { SupervisorError, freePorts, requireFreePort } from "@raftarium/supervisor";
import type { NodeAddress, StoredMembership } from "./members-file.ts";

export interface PortOptions {
  /** The gateway's port. The nodes use the ports directly above it. */
  readonly port: number;
  /** If true, the nodes use any free ports. */
  readonly anyPorts: boolean;
  /**
   * True if --port was given explicitly. Nodes from an earlier run may then move to other ports if
   * theirs are in use.
   */
  readonly portGiven?: boolean;
}

/** The number of ports above the gateway's port that are searched for a free one. */
const PORTS_TRIED_MAX = 100;
const PORT_MAX = 65_535;

/** Assigns ids and addresses to the nodes of a new cluster. Rejects if a port is in use. */
export async function newMembers(ports: PortOptions, count: number): Promise<StoredMembership> {
  const next = Array.from({ length: count }, (_, index) => ports.port + 1 + index);
  const found = ports.anyPorts ? await freePorts(count) : next;
  const nodes = found.map((port, index) => ({ id: index + 1, address: `127.0.0.1:${port}` }));
  await requireFree(nodes, "stop that program, or choose other ports with --port");
  return { nodes, founders: nodes };
}

/**
 * Returns the addresses for the nodes from an earlier run. Each keeps its address if possible,
 * because clients rely on it. Rejects if a port is in use and --port was not given.
 */
export async function reassignAddresses(
  ports: PortOptions,
  members: StoredMembership,
): Promise<StoredMembership> {
  if (!ports.anyPorts && ports.portGiven !== true) {
    const advice =
      "stop that program, or pass any --port to move the nodes and their data to free ports";
    await requireFree(members.nodes, advice);
    return members;
  }
  let current = members;
  for (const node of members.nodes) {
    if (await isFree(portOf(node))) continue;
    // Also avoid the addresses of initial members that were removed, because other nodes' files
    // still list them.
    const address = await freeAddress(ports, [
      ...current.nodes,
      ...current.founders,
      ...(current.additions ?? []),
    ]);
    const move = <Node extends NodeAddress>(each: Node): Node =>
      each.id === node.id ? { ...each, address } : each;
    current = { ...current, nodes: current.nodes.map(move), founders: current.founders.map(move) };
  }
  return current;
}

/** Returns a free address that none of `others` has. Rejects if no port is free. */
export async function freeAddress(
  { port, anyPorts }: PortOptions,
  others: readonly Pick<NodeAddress, "address">[],
): Promise<string> {
  const taken = new Set(others.map(portOf));
  const next = Array.from({ length: PORTS_TRIED_MAX }, (_, index) => port + 1 + index);
  for (const candidate of anyPorts ? await freePorts(taken.size + 1) : next) {
    if (taken.has(candidate) || candidate > PORT_MAX) continue;
    if (await isFree(candidate)) return `127.0.0.1:${candidate}`;
  }
  throw new Error(`expected a free port from ${port + 1} to ${port + PORTS_TRIED_MAX}, found none`);
}

async function requireFree(nodes: readonly NodeAddress[], advice: string): Promise<void> {
  for (const node of nodes) await requireFreePort(portOf(node), `node ${node.id}`, advice);
}

async function isFree(port: number): Promise<boolean> {
  try {
    await requireFreePort(port, "a node", "");
    return true;
  } catch (error) {
    if (error instanceof SupervisorError) return false;
    throw error;
  }
}

function portOf({ address }: Pick<NodeAddress, "address">): number {
  return Number(address.slice(address.lastIndexOf(":") + 1));
}
