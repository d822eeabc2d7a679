/** Reads a client's address and certificate from its connection. */
import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest, Http2Session } from "node:http2";
import { Duplex } from "node:stream";
import type { PeerCertificate, TLSSocket } from "node:tls";
import type { Caller } from "./call.ts";

export interface ConnectionIdentity extends Pick<Caller, "peer" | "certificate"> {
  /** The TLS server name (SNI) that the client asked for; "" if none, and null without TLS. */
  readonly serverName: string | null;
}

type Connection = Http2Session | Duplex;

const CLOSED: ConnectionIdentity = { peer: "unknown", certificate: undefined, serverName: null };

/** Caches the identities, because parsing a certificate takes longer than serving a request. */
const identities = new WeakMap<Connection, ConnectionIdentity>();

/** @param connection undefined if it has closed */
export function connectionIdentityOf(connection: Connection | undefined): ConnectionIdentity {
  if (connection === undefined) return CLOSED;
  let identity = identities.get(connection);
  if (identity === undefined) {
    if (connection.destroyed) return CLOSED;
    identity = describe(
      (connection instanceof Duplex ? connection : connection.socket) as TLSSocket,
    );
    identities.set(connection, identity);
  }
  return identity;
}

/** Returns the identity of the connection on which an HTTP/1.1 or HTTP/2 request arrived. */
export function requestIdentityOf(
  request: IncomingMessage | Http2ServerRequest,
): ConnectionIdentity {
  return connectionIdentityOf("stream" in request ? request.stream.session : request.socket);
}

/** Gives a stream or a session the identity of the connection below it, which it would hide. */
export function inheritIdentity(upper: Connection, lower: Duplex): void {
  identities.set(upper, connectionIdentityOf(lower));
}

function describe(socket: TLSSocket): ConnectionIdentity {
  const { remoteAddress = "unknown", remotePort = 0, encrypted, authorized, servername } = socket;
  const peer = `${remoteAddress}:${remotePort}`;
  if (!encrypted) return { peer, certificate: undefined, serverName: null };
  const serverName = typeof servername === "string" ? servername : "";
  const { subject }: Partial<PeerCertificate> = authorized ? socket.getPeerCertificate() : {};
  const commonName = typeof subject?.CN === "string" ? subject.CN : undefined;
  return { peer, certificate: subject && { commonName, serverName }, serverName };
}
