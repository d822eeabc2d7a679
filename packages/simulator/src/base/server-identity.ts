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
