/**
 * Keeps clients from taking the file descriptors that a node needs for its files and peers. Peers
 * and clients use the same port, so the node accepts every connection, and applies the limit once
 * the first bytes show that the connection is a client's.
 */
import type { Socket } from "node:net";

/** The descriptors that clients cannot use, as in etcd. Under a low limit, half are reserved. */
export const RESERVED_DESCRIPTORS = 150;
/** This part of the reserve is for connections that have not been classified yet. */
export const SPARE_CONNECTIONS = 32;

export class ConnectionLimit {
  readonly clientsMax: number;
  /** The connections that are not known to be a client's or a peer's, oldest first. */
  readonly #unclassified = new Map<string, Socket>();
  #clientCount = 0;

  constructor(descriptorsMax: number) {
    this.clientsMax = Math.max(
      descriptorsMax - RESERVED_DESCRIPTORS,
      Math.floor(descriptorsMax / 2),
    );
  }

  /** Counts a new connection. At the limit, it replaces the oldest unclassified one. */
  accept(socket: Socket): void {
    const key = keyOf(socket);
    this.#unclassified.set(key, socket);
    socket.once("close", () => {
      if (this.#unclassified.get(key) === socket) this.#unclassified.delete(key);
    });
    if (this.#clientCount + this.#unclassified.size <= this.clientsMax + SPARE_CONNECTIONS) return;
    const [oldestKey, oldest] = this.#unclassified.entries().next().value!;
    this.#unclassified.delete(oldestKey);
    oldest.destroy();
  }

  /** @param connection an accepted socket, or the TLS socket on top of one */
  admitPeer(connection: Socket): void {
    this.#unclassified.delete(keyOf(connection));
  }

  /** Like `admitPeer`, but closes the connection and returns false if there are too many clients. */
  admitClient(connection: Socket): boolean {
    if (connection.destroyed) return true;
    this.#unclassified.delete(keyOf(connection));
    if (this.#clientCount >= this.clientsMax) {
      connection.destroy();
      return false;
    }
    this.#clientCount += 1;
    connection.once("close", () => (this.#clientCount -= 1));
    return true;
  }
}

function keyOf({ localAddress, localPort, remoteAddress, remotePort }: Socket): string {
  return [localAddress, localPort, remoteAddress, remotePort].join(" ");
}
