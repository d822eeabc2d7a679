/** Authenticates a client by the common name in its TLS certificate, as etcd does. */
import type { Call } from "@raftarium/grpc";
import { PEER_NAME } from "@raftarium/transport";

export function certifiedName({ caller }: Pick<Call, "caller">): string | undefined {
  const { certificate } = caller;
  // A node's certificate names no user: a forwarded request carries its client's token.
  return certificate?.serverName === PEER_NAME ? undefined : certificate?.commonName;
}
