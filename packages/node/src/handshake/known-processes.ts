/** Tells a peer's restart from a second process with the same id. */
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { hasHost } from "../addresses/endpoints.ts";
import type { Sender } from "../addresses/types.ts";
import { mayBeMember, type ExpectedIds } from "./member-ids.ts";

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
    if (latest === undefined || !mayBeMember(latest.sender, expected)) return null;
    if (hello.incarnation > latest.incarnation && mayBeMember(hello.sender, expected)) return null;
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
    if (mayBeMember(hello.sender, expected)) this.#latest.set(processKeyOf(hello), hello);
  }
}

/**
 * Returns a key that a process shares only with its restarts. An address without a host could also be
 * that of a copy on another host, so such a process shares its key with no other.
 */
export function processKeyOf({ source, sender, instance }: ProcessHello): string {
  const address = sender?.address ?? "";
  return `${source} ${hasHost(address) ? address : instance}`;
}
