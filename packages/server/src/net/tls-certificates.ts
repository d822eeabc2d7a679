/** Loads and validates the node's TLS certificates: one for clients, and one for its peers. */
import { X509Certificate } from "node:crypto";
import { verifyByHandshake } from "@raftarium/certificates/verify";
import { endpointsOf } from "@raftarium/node";
import {
  CLIENT_AUTH,
  CertificateFiles,
  SERVER_AUTH,
  TlsFileError,
  allowsUsage,
  coversHost,
  createIdentityCheck,
  explainTlsError,
  hasExtendedKeyUsage,
  type TlsFiles,
} from "@raftarium/grpc/tls";
import type { PeerSecurity } from "@raftarium/transport";
import { isAddress, splitAddress } from "../base/address.ts";
import { isSingleNodeCluster } from "../config/rules.ts";
import type { LoadedConfig, NodeConfig } from "../config/load.ts";

export const NOT_A_MEMBER = "expected a node's certificate that names a member's host";

export interface NodeCertificates {
  readonly clients: CertificateFiles;
  readonly peers: CertificateFiles;
}

/**
 * Loads the configured certificates. Returns null if TLS is disabled.
 *
 * @param onReload is called with a message when the files are reloaded, or have a problem
 * @throws Error with the configuration key if a file is unusable
 */
export function openCertificates(
  config: NodeConfig,
  onReload?: (text: string) => void,
): NodeCertificates | null {
  const { tls } = config;
  if (tls === undefined) return null;
  const peerFiles = peerFilesOf(config);
  const open = (section: string, files: ConstructorParameters<typeof CertificateFiles>[0]) => {
    try {
      return new CertificateFiles(files, onReload);
    } catch (error) {
      throw error instanceof TlsFileError ? new Error(`${section}: ${error.message}`) : error;
    }
  };
  const clients = open("tls", tls);
  const peers = open(config.peerTls === undefined ? "tls" : "peerTls", peerFiles);
  const certificate = certificateOf(peers);
  // A node presents its certificate as a TLS client only when it dials a peer, so a single node
  // needs only serverAuth.
  const usages = isSingleNodeCluster(config) ? [SERVER_AUTH] : [SERVER_AUTH, CLIENT_AUTH];
  if (!usages.every((usage) => allowsUsage(certificate, usage))) {
    throw new Error(
      `${peerFiles.certFile}: expected a node's certificate, for servers and clients ` +
        `(extendedKeyUsage=serverAuth,clientAuth), found ${describeUsage(certificate)}`,
    );
  }
  return { clients, peers };
}

/**
 * Validates the certificates, and adds a warning for each problem that does not prevent startup.
 *
 * @throws Error as `openCertificates` does
 */
export function checkCertificates(loaded: LoadedConfig): LoadedConfig {
  const { config, warnings } = loaded;
  const opened = openCertificates(config);
  if (opened === null) return loaded;
  const { certFile } = peerFilesOf(config);
  const found = new Set([...warnings, ...opened.clients.warnings, ...opened.peers.warnings]);
  const certificate = certificateOf(opened.peers);
  if (!allowsUsage(certificate, CLIENT_AUTH)) {
    found.add(
      `${certFile}: this certificate is for servers only, which is enough for a single node; ` +
        "before you add a member, replace it by one with extendedKeyUsage=serverAuth,clientAuth",
    );
  }
  const wrongHost = checkOwnHost(certificate, config);
  if (wrongHost !== null) found.add(`${certFile}: ${wrongHost}; peers will reject it`);
  return { ...loaded, warnings: [...found] };
}

/**
 * Returns the reason why a peer with this node's CA file would reject its certificate, or null. A node
 * starts anyway, because its peers may trust other CAs, and it reloads a corrected file.
 *
 * @param isIdKnown false for the file that the pods of a StatefulSet share
 */
export async function findPeerRejection(
  config: NodeConfig,
  isIdKnown: boolean,
): Promise<string | null> {
  const peers = openCertificates(config)?.peers;
  if (peers === undefined || isSingleNodeCluster(config)) return null;
  const { certFile, trustedCaFile } = peerFilesOf(config);
  const { asServer, asClient } = await verifyByHandshake(peers.context);
  const code = asServer ?? asClient;
  const certificate = certificateOf(peers);
  const wrongHost =
    isIdKnown && config.peers.some(({ id }) => id === config.id)
      ? (checkOwnHost(certificate, config) ?? checkNodeCertificate(certificate, config, peers, []))
      : null;
  const reason =
    code === null
      ? wrongHost
      : (explainTlsError(code, "this node") ??
        `expected a certificate that TLS accepts, got ${code}; replace it`);
  return reason && `peers that trust ${trustedCaFile} would reject ${certFile}: ${reason}`;
}

/** Applies a dialing peer's check. One matching endpoint is enough, because a peer tries each. */
function checkOwnHost(certificate: X509Certificate, config: NodeConfig): string | null {
  const own = config.peers.find(({ id }) => id === config.id);
  if (own === undefined) return null;
  const hosts = endpointsOf(own.address).map((endpoint) => splitAddress(endpoint).host);
  const fields = certificate.toLegacyObject();
  if (hosts.some((host) => createIdentityCheck(host)(host, fields) === undefined)) return null;
  return `expected the certificate to name ${hosts.join(" or ")}, where peers dial this node, found other names in subjectAltName`;
}

/**
 * Returns the reason why a verified certificate is not a node's, or null if it is one. A node may act
 * for any user, so a client's certificate from the same CA must not pass.
 *
 * @param own this node's files for connections between nodes
 * @param memberAddresses the members that this node knows, besides those in `peers`
 */
export function checkNodeCertificate(
  certificate: X509Certificate,
  config: NodeConfig,
  own: CertificateFiles,
  memberAddresses: readonly string[],
): string | null {
  const subject = formatSubject(certificate);
  const hasUsages = hasExtendedKeyUsage(certificate);
  if (hasUsages && ![SERVER_AUTH, CLIENT_AUTH].every((usage) => allowsUsage(certificate, usage)))
    return `expected a node's certificate (extendedKeyUsage=serverAuth,clientAuth), found one of ${subject} for other uses`;
  const addresses = [...config.peers.map(({ address }) => address), ...memberAddresses];
  if (addresses.flatMap(endpointsOf).some((address) => coversAddress(certificate, address)))
    return null;
  if (config.peerTls?.trustedCaFile === undefined) {
    return (
      `${NOT_A_MEMBER}, found one of ${subject} for ` +
      `${certificate.subjectAltName ?? "no host"}; if it is a new or moved member's, run "member add" or ` +
      '"member update" first, or add it to peers or set peerTls.trustedCaFile on the node that was dialed'
    );
  }
  // Client certificates often lack extendedKeyUsage too, but only a node's certificate needs a DNS
  // name or an IP address. If this CA sets the extension for nodes, that is not enough, because both
  // CA files may contain the same CA.
  const hasHost = /(^|, )(DNS|IP Address):/.test(certificate.subjectAltName ?? "");
  if (hasUsages || (hasHost && !hasExtendedKeyUsage(certificateOf(own)))) return null;
  return (
    "expected a node's certificate, with extendedKeyUsage=serverAuth,clientAuth or with a peer's host in " +
    `subjectAltName, found one of ${subject} with neither`
  );
}

export function formatSubject({ subject }: X509Certificate): string {
  return subject === "" ? "which has no name" : subject.replaceAll("\n", ", ");
}

/**
 * Returns true if a CA for peers is configured. Without one, the node accepts no peers, because
 * Node.js would trust every public CA.
 */
export function acceptsPeers(config: NodeConfig): boolean {
  return peerFilesOf(config).trustedCaFile !== undefined;
}

/**
 * Returns the TLS files that the node uses as a client of the client API. The certificate is left
 * out if it is valid only for servers.
 */
export function clientFilesOf({ tls }: Pick<NodeConfig, "tls">): TlsFiles | undefined {
  if (tls === undefined) return undefined;
  const isForClients = allowsUsage(certificateOf(new CertificateFiles(tls)), CLIENT_AUTH);
  const { trustedCaFile, certFile, keyFile } = tls;
  return isForClients ? { trustedCaFile, certFile, keyFile } : { trustedCaFile };
}

/** Returns a function that connects to a node as its client, and not as its peer. */
export function createClientSecurity(config: NodeConfig): PeerSecurity["secure"] {
  const files = new CertificateFiles(clientFilesOf(config) ?? {});
  return (target) =>
    files.connect({
      ...target,
      checkServerIdentity: createIdentityCheck(target.host),
      ALPNProtocols: ["h2"],
    });
}

function certificateOf(files: CertificateFiles): X509Certificate {
  return new X509Certificate(files.texts.cert as string);
}

function describeUsage(certificate: X509Certificate): string {
  if (allowsUsage(certificate, SERVER_AUTH)) return "one for servers only";
  return allowsUsage(certificate, CLIENT_AUTH) ? "one for clients only" : "one that names neither";
}

function coversAddress(certificate: X509Certificate, address: string): boolean {
  // A member that listens on all interfaces may be logged without a host.
  return isAddress(address) && coversHost(certificate, splitAddress(address).host);
}

/**
 * Returns the files for connections between nodes. Each setting in `peerTls` defaults to the one in
 * `tls`.
 */
function peerFilesOf({ tls, peerTls }: NodeConfig) {
  return {
    certFile: peerTls?.certFile ?? tls?.certFile ?? "",
    keyFile: peerTls?.keyFile ?? tls?.keyFile ?? "",
    trustedCaFile: peerTls?.trustedCaFile ?? tls?.trustedCaFile,
  };
}
