/**
 * To Raft, a copy of a data directory is another server with the same member ID. The checkers
 * therefore know a process by its server ID, which differs from the member ID only for a copy.
 */
export interface ServerIdentity {
  readonly serverId: number;
  /** Returns the server that a member's address stands for. */
  readonly serverIdAt: (nodeId: number, address: string | undefined) => number;
}
