/** TLS between nodes: each shows the other its certificate. */
import type { ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import { identityOf, type CertificateFiles } from "@raftarium/grpc/tls";

/**
 * The server name by which a node asks for another: clients and nodes come to the same port, and each
 * see the certificate, and are held against the CA, that is meant for them.
 */
export const PEER_NAME = "node.raftarium.internal";

export interface PeerSecurity {
  /** Goes on by TLS, as a node that looks for the one at `host`. */
  readonly secure: (socket: Socket, host: string) => TLSSocket;
  /** Peers without TLS are accepted, and dialled so if they know no other way. */
  readonly allowsPlain: boolean;
}

export function createPeerSecurity(files: CertificateFiles, allowsPlain: boolean): PeerSecurity {
  return {
    allowsPlain,
    secure: (socket, host) =>
      connect({
        socket,
        secureContext: files.context,
        servername: PEER_NAME,
        checkServerIdentity: identityOf(host),
        ALPNProtocols: ["h2"],
      }),
  };
}

/** Why the streams between nodes are not for who opened this one; null: they may be. */
export function refusalOfStranger({ session }: ServerHttp2Stream): string | null {
  // Who may come without TLS is decided where connections are taken.
  if (session?.encrypted !== true || (session.socket as TLSSocket).servername === PEER_NAME)
    return null;
  return "expected a node, found a client: this service is for nodes among themselves";
}
