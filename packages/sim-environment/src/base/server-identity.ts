/**
 * Distinguishes a node from copies of its data directory, which are separate servers with the same
 * member ID. The checkers identify a process by its server ID, which differs from the member ID
 * only for a copy.
 */
export interface ServerIdentity {
  readonly serverId: number;
  /** Returns the server ID of the process to which a member's address belongs. */
  readonly serverIdAt: (nodeId: number, address: string | undefined) => number;
}

const STARTS_MAX = 1_000_000;

/** Returns the instance ID that a server's process announces. It differs at each start. */
export function instanceOf(process: {
  readonly serverId: number;
  readonly incarnation: number;
}): number {
  return process.serverId * STARTS_MAX + process.incarnation;
}

export function serverIdOf(instance: number): number {
  return Math.floor(instance / STARTS_MAX);
}
