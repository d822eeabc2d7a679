/**
 * The node's single port, which serves both gRPC and HTTP/1.1. A connection's first bytes select
 * the protocol.
 *
 *     const { port } = await listenForConnections("127.0.0.1:7101", (connection) => {
 *       splitByProtocol(connection, { http1, http2 });
 *     });
 *
 * TLS termination goes between the two calls.
 */
import { lookup } from "node:dns/promises";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { isPeerPreface, mayBePeer } from "@raftarium/transport";
import { splitAddress, toListenHost } from "../base/address.ts";

type ConnectionHandler = (connection: Duplex) => void;

/**
 * The start of the HTTP/2 connection preface (RFC 9113, section 3.4). No HTTP/1.1 request begins
 * with it.
 */
const HTTP2_START = Buffer.from("PRI ");

/**
 * TCP keep-alive frees the watches and lock requests of a client whose host vanished without closing its
 * connection. The first probe is sent after 30 idle seconds, as in etcd.
 */
export const TCP_KEEP_ALIVE = { keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

interface ProtocolHandlers {
  readonly http1: ConnectionHandler;
  readonly http2: ConnectionHandler;
  /** Takes the HTTP/2 connections of peer streams. By default, `http2` does. */
  readonly peer?: ConnectionHandler;
}

const ignore = (): void => undefined;

/**
 * Passes a connection to the handler for its protocol, once enough bytes have arrived to detect it.
 */
export function splitByProtocol(
  connection: Duplex,
  { http1, http2, peer }: ProtocolHandlers,
): void {
  dispatchByFirstBytes(connection, (start) => {
    const length = Math.min(start.length, HTTP2_START.length);
    if (!start.subarray(0, length).equals(HTTP2_START.subarray(0, length))) return http1;
    if (length < HTTP2_START.length) return null;
    if (peer === undefined || !mayBePeer(connection)) return http2;
    const isPeer = isPeerPreface(start);
    if (isPeer === null) return null;
    return isPeer ? peer : http2;
  });
}

/**
 * Peeks at a connection's first bytes, and passes it to a handler with those bytes still unread.
 *
 * @param choose returns the handler for the bytes so far, or null if it needs more
 */
export function dispatchByFirstBytes<Connection extends Duplex>(
  connection: Connection,
  choose: (start: Buffer) => ((connection: Connection) => void) | null,
): void {
  let start: Buffer = Buffer.alloc(0);
  const peek = (): void => {
    let accept: ReturnType<typeof choose> = null;
    // Since Node.js 26, `read` returns one chunk, and the others cause no further event.
    while (accept === null) {
      const bytes = connection.read() as Buffer | null;
      if (bytes === null) return;
      start = Buffer.concat([start, bytes]);
      accept = choose(start);
    }
    connection.off("readable", peek);
    connection.unshift(start);
    accept(connection);
  };
  // Errors can be ignored here: an error closes the connection, and the protocol handler sees the
  // close event.
  connection.on("error", ignore);
  connection.on("readable", peek);
}

export interface ListeningPort {
  readonly port: number;
  /** Stops accepting connections. Existing connections stay open. */
  close(): void;
}

/**
 * Listens on every IP address that the host resolves to, such as 127.0.0.1 and ::1 for `localhost`.
 *
 * @throws the first error if all addresses fail
 */
export async function listenForConnections(
  address: string,
  accept: (connection: Socket) => void,
): Promise<ListeningPort> {
  const { host, port: wanted } = splitAddress(address);
  const servers: Server[] = [];
  const errors: unknown[] = [];
  let port = wanted;
  for (const { address: ip } of await lookup(host, { all: true })) {
    try {
      const server = createServer({ noDelay: true, ...TCP_KEEP_ALIVE }, accept);
      port = await listen(server, port, ip);
      servers.push(server);
    } catch (error) {
      errors.push(error);
    }
  }
  if (servers.length === 0) throw errors[0];
  return {
    port,
    close() {
      for (const server of servers) server.close();
    },
  };
}

function listen(server: Server, port: number, host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, toListenHost(host), () => {
      server.off("error", reject);
      resolve((server.address() as AddressInfo).port);
    });
  });
}
