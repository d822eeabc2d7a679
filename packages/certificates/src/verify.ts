/** Verifies a certificate as a node would. Node.js offers OpenSSL's verifier only in a handshake. */
import { once } from "node:events";
import { duplexPair } from "node:stream";
import { connect, createServer, type SecureContext, type TLSSocket } from "node:tls";

/**
 * Returns the reasons why the context's CAs reject its own certificate in each role, or null. The
 * handshake runs in memory.
 */
export async function verifyByHandshake(
  secureContext: SecureContext,
): Promise<Record<"asServer" | "asClient", string | null>> {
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
    return { asServer: rejectionBy(client), asClient: rejectionBy(served) };
  } catch (error) {
    // The handshake itself fails if TLS cannot sign with the key, such as one on secp256k1.
    const { code, message } = error as NodeJS.ErrnoException;
    return { asServer: code ?? message, asClient: code ?? message };
  } finally {
    near.destroy();
    far.destroy();
  }
}

const rejectionBy = (verifier: TLSSocket): string | null =>
  verifier.authorized ? null : String(verifier.authorizationError);
