/** Verifies a certificate as a node would. Node.js offers OpenSSL's verifier only in a handshake. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { duplexPair } from "node:stream";
import { connect, createSecureContext, createServer, type TLSSocket } from "node:tls";

/**
 * Returns the reason why a certificate is rejected, or null. The handshake runs in memory.
 *
 * @param issuers the CA, followed by its issuers; the last one is the trust anchor
 */
export async function verifyByHandshake(
  kind: "node" | "client",
  certificate: X509Certificate,
  privateKey: KeyObject,
  issuers: readonly X509Certificate[],
): Promise<string | null> {
  const secureContext = createSecureContext({
    cert: [certificate, ...issuers].join(""),
    key: privateKey.export({ type: "pkcs8", format: "pem" }),
    ca: issuers.at(-1)!.toString(),
    allowPartialTrustChain: true,
  });
  const [near, far] = duplexPair();
  const server = createServer({
    requestCert: true,
    rejectUnauthorized: false,
    SNICallback: (_name, done) => done(null, secureContext),
  });
  const accepted = once(server, "secureConnection") as Promise<[TLSSocket]>;
  server.emit("connection", far);
  const options = { secureContext, servername: "any", rejectUnauthorized: false };
  const client = connect({ ...options, socket: near, checkServerIdentity: () => undefined });
  try {
    const [[served]] = await Promise.all([accepted, once(client, "secureConnect")]);
    const verifier = kind === "node" ? client : served;
    return verifier.authorized ? null : String(verifier.authorizationError);
  } finally {
    near.destroy();
    far.destroy();
  }
}
