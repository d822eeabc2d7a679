/** Tells a peer's restart from a second process with the same id. */
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { hasHost } from "../addresses/endpoints.ts";
import type { Sender } from "../addresses/types.ts";

/** The fields of a Hello frame that identify a process. */
export interface ProcessHello {
  readonly source: NodeId;
  readonly incarnation: number;
  readonly instance: number;
  readonly sender?: Sender;
  /** The term and the last log index that the process recovered at startup. */
  readonly started?: { readonly term: Term; readonly index: LogIndex };
}

/**
 * Remembers the latest process of each node at each address, to distinguish a duplicate node id from
 * a restart or a reconnect.
 */
export class KnownProcesses {
  readonly #latest = new Map<string, ProcessHello>();

  /**
   * Returns the reason for rejecting the peer process that sent this Hello, or null to accept it.
   * `connected` is true if a stream from the same node id and address is already open.
   */
  checkHello(hello: ProcessHello, connected: boolean, expected?: ExpectedIds): string | null {
    const latest = this.#latest.get(processKeyOf(hello));
    // The ids may have become known since the latest process connected.
    if (latest === undefined || !mayBeMember(latest, expected)) return null;
    if (hello.incarnation > latest.incarnation && mayBeMember(hello, expected)) return null;
    // Each data directory counts its own starts.
    const isSameDirectory = hello.sender?.directoryId === latest.sender?.directoryId;
    if (isSameDirectory && hello.incarnation < latest.incarnation) {
      return `cannot talk to node ${hello.source}: expected incarnation ${latest.incarnation} or later, got ${hello.incarnation}; either two nodes have this id, or it lost its data and needs a new id`;
    }
    if (hello.instance !== latest.instance && connected) {
      return `cannot talk to node ${hello.source}: another process with this id is connected; give each node an id of its own`;
    }
    return null;
  }

  /** Records an accepted process, unless its ids show that it is not the member. */
  remember(hello: ProcessHello, expected?: ExpectedIds): void {
    if (mayBeMember(hello, expected)) this.#latest.set(processKeyOf(hello), hello);
  }
}

/** This node's cluster id, and the peer's registered directory id. Each is 0 while it is unknown. */
type ExpectedIds = Pick<Sender, "clusterId" | "targetDirectoryId">;

function mayBeMember(hello: ProcessHello, expected: ExpectedIds | undefined): boolean {
  const { clusterId = 0, targetDirectoryId = 0 } = expected ?? {};
  if (targetDirectoryId !== 0) return hasDirectory(hello, targetDirectoryId);
  return clusterId === 0 || [0, clusterId].includes(hello.sender?.clusterId ?? 0);
}

function hasDirectory({ sender }: ProcessHello, directoryId: number): boolean {
  return directoryId === 0 || sender?.directoryId === directoryId;
}

/**
 * Returns the reason for trying the peer's next endpoint instead of the dialed one, or null. A peer
 * with one endpoint always stays connected, so that it learns that it has lost its directory.
 *
 * @param directoryId the peer's registered directory id, or 0
 */
export function checkEndpoint(
  hello: ProcessHello,
  directoryId: number,
  dialed: string,
  endpoints: readonly string[],
): string | null {
  if (endpoints.length === 1 || hasDirectory(hello, directoryId)) return null;
  return `cannot talk to node ${hello.source}: expected data directory ${directoryId} at ${dialed}, got ${hello.sender?.directoryId ?? 0}; stop that process, and replace the member if its directory is lost`;
}

/**
 * Returns a key that a process shares only with its restarts. An address without a host could also be
 * that of a copy on another host, so such a process shares its key with no other.
 */
export function processKeyOf({ source, sender, instance }: ProcessHello): string {
  const address = sender?.address ?? "";
  return `${source} ${hasHost(address) ? address : instance}`;
}
