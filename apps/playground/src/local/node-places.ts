/** Where a playground's nodes listen. */
import { SupervisorError, freePorts, requireFreePort } from "@raftarium/supervisor";
import type { Address, Members } from "./members-file.ts";

export interface Ports {
  /** The page's; the nodes take the next ones. */
  readonly port: number;
  /** Take any free ports for the nodes. */
  readonly anyPorts: boolean;
  /** The user named the page's port: kept nodes whose own ports are taken may move behind it. */
  readonly portGiven?: boolean;
}

/** How far above the page's port a free one is looked for. */
const PORTS_TRIED_MAX = 100;
const PORT_MAX = 65_535;

/** Rejects with a sentence if a port is taken. */
export async function newMembers(ports: Ports, count: number): Promise<Members> {
  const next = Array.from({ length: count }, (_, index) => ports.port + 1 + index);
  const found = ports.anyPorts ? await freePorts(count) : next;
  const nodes = found.map((port, index) => ({ id: index + 1, address: `127.0.0.1:${port}` }));
  await requireFree(nodes, "end that program, or choose other ports with --port");
  return { nodes, founders: nodes };
}

/**
 * Kept nodes stay where they are, if they can: whoever uses them knows them there. Rejects with a
 * sentence if a port is taken and the user has not named another.
 */
export async function placesOf(ports: Ports, members: Members): Promise<Members> {
  if (!ports.anyPorts && ports.portGiven !== true) {
    const advice = "end that program, or let the nodes move, with their data: name any --port";
    await requireFree(members.nodes, advice);
    return members;
  }
  let now = members;
  for (const node of members.nodes) {
    if (await isFree(portOf(node))) continue;
    // A founder that is gone is still in the files of the others.
    const address = await freeAddress(ports, [...now.nodes, ...now.founders]);
    const move = <Place extends Address>(each: Place): Place =>
      each.id === node.id ? { ...each, address } : each;
    now = { nodes: now.nodes.map(move), founders: now.founders.map(move) };
  }
  return now;
}

/** Where one more node can listen, beside the others. Rejects if no port is free. */
export async function freeAddress(
  { port, anyPorts }: Ports,
  others: readonly Address[],
): Promise<string> {
  const taken = new Set(others.map(portOf));
  const next = Array.from({ length: PORTS_TRIED_MAX }, (_, index) => port + 1 + index);
  for (const candidate of anyPorts ? await freePorts(taken.size + 1) : next) {
    if (taken.has(candidate) || candidate > PORT_MAX) continue;
    if (await isFree(candidate)) return `127.0.0.1:${candidate}`;
  }
  throw new Error(`expected a free port from ${port + 1} to ${port + PORTS_TRIED_MAX}, found none`);
}

async function requireFree(nodes: readonly Address[], advice: string): Promise<void> {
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

function portOf({ address }: Address): number {
  return Number(address.slice(address.lastIndexOf(":") + 1));
}
