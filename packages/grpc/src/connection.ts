/** Reads a client's address and certificate from its connection. */
import type { Http2Session } from "node:http2";
import type { Socket } from "node:net";
import type { PeerCertificate, TLSSocket } from "node:tls";
import type { Caller, ClientCertificate } from "./call.ts";

export type ConnectionIdentity = Pick<Caller, "peer" | "certificate">;

const CLOSED: ConnectionIdentity = { peer: "unknown", certificate: undefined };

/**
 * The flow-control window that the streams of a connection share. Each stream keeps the default of
 * 64 KiB, which bounds what a client can send while its request waits.
 */
const CONNECTION_WINDOW_BYTES = 1024 * 1024;

/**
 * Caches each session's address and certificate, because parsing a certificate takes longer than
 * serving a request.
 */
const connections = new WeakMap<Http2Session, ConnectionIdentity>();

/** The client address of each HTTP/2 session that runs on a stream that relays a socket. */
export const relayedClientAddresses = new WeakMap<Http2Session, string>();

/**
 * Returns the cached client address and certificate of an HTTP/2 session. The first call also
 * widens the session's flow-control window, for which the grpc-js server has no option.
 * @param session undefined if the connection has closed
 */
export function connectionIdentityOf(session: Http2Session | undefined): ConnectionIdentity {
  if (session === undefined) return CLOSED;
  let connection = connections.get(session);
  if (connection === undefined) {
    if (session.destroyed) return CLOSED;
    const peer = relayedClientAddresses.get(session);
    connection = peer === undefined ? describe(session.socket) : { peer, certificate: undefined };
    connections.set(session, connection);
    session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
  }
  return connection;
}

function describe(socket: Socket | TLSSocket): ConnectionIdentity {
  const { remoteAddress = "unknown", remotePort = 0 } = socket;
  const peer = `${remoteAddress}:${remotePort}`;
  const tls = socket as TLSSocket;
  if (!tls.authorized) return { peer, certificate: undefined };
  const serverName = typeof tls.servername === "string" ? tls.servername : "";
  return { peer, certificate: toClientCertificate(tls.getPeerCertificate(), serverName) };
}

export function toClientCertificate(
  certificate: Partial<PeerCertificate> | null | undefined,
  serverName: string,
): ClientCertificate | undefined {
  if (certificate?.subject === undefined) return undefined;
  const name = certificate.subject.CN;
  return { commonName: typeof name === "string" ? name : undefined, serverName };
}
