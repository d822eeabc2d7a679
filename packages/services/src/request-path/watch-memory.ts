/**
 * Limits the memory of open watches and watch streams. It is counted apart from unread responses,
 * because waiting does not free it: a watch that exceeds a limit is rejected.
 */
import { assert } from "@raftarium/raft/assert";

export interface WatchMemoryLimits {
  /** The limit on the memory of the watches of one connection. */
  readonly watchBytesPerClientMax: number;
  /** The limit on the memory of all watches. */
  readonly watchBytesMax: number;
}

export class WatchMemory {
  bytes = 0;
  readonly #limits: WatchMemoryLimits;
  readonly #bytesByPeer = new Map<string, number>();

  constructor(limits: WatchMemoryLimits) {
    this.#limits = limits;
  }

  /** Reserves memory for a connection. Returns null, or an error message if it exceeds a limit. */
  reserve(peer: string, bytes: number): string | null {
    const { watchBytesPerClientMax, watchBytesMax } = this.#limits;
    const peerBytes = (this.#bytesByPeer.get(peer) ?? 0) + bytes;
    if (peerBytes > watchBytesPerClientMax) {
      return excess("connection", "watchBytesPerClientMax", watchBytesPerClientMax, peerBytes);
    }
    if (this.bytes + bytes > watchBytesMax) {
      return excess("node", "watchBytesMax", watchBytesMax, this.bytes + bytes);
    }
    this.#bytesByPeer.set(peer, peerBytes);
    this.bytes += bytes;
    return null;
  }

  release(peer: string, bytes: number): void {
    const peerBytes = this.#bytesByPeer.get(peer)! - bytes;
    assert(peerBytes >= 0, "a connection must not release more memory than it reserved");
    if (peerBytes === 0) this.#bytesByPeer.delete(peer);
    else this.#bytesByPeer.set(peer, peerBytes);
    this.bytes -= bytes;
  }
}

function excess(scope: string, setting: string, bytesMax: number, bytes: number): string {
  return (
    `raftarium: too many watches: expected those of this ${scope} to take at most ${bytesMax} bytes ` +
    `(limits.${setting}), got ${bytes}; cancel some, or watch a prefix instead of many keys`
  );
}
