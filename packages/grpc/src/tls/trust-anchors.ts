/**
 * Makes every CA in a CA file a trust anchor, as in Go and therefore in etcd.
 *
 * By default OpenSSL only accepts a chain that ends in a self-signed root, so a file that holds just the
 * issuing CA verifies nothing. Node.js's `allowPartialTrustChain` changes that for clients, but `tls.Server`
 * does not pass the option on. Both sides accept the PEM type TRUSTED CERTIFICATE, which is what
 * `openssl x509 -addtrust serverAuth -addtrust clientAuth` writes: the certificate, followed by the list of
 * purposes for which it is an anchor.
 */
import { X509Certificate } from "node:crypto";
import { CLIENT_AUTH, SERVER_AUTH, allowsUsage } from "./key-usage.ts";

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const DER_OIDS = [
  [SERVER_AUTH, Buffer.from("06082b06010505070301", "hex")],
  [CLIENT_AUTH, Buffer.from("06082b06010505070302", "hex")],
] as const;

/** Returns the PEM text with each intermediate CA marked as trusted. Everything else is unchanged. */
export function withIntermediatesTrusted(pem: string): string {
  return pem.replaceAll(PEM_CERTIFICATE, (block) => {
    const certificate = parse(block);
    const isIntermediate = certificate?.ca === true && !certificate.checkIssued(certificate);
    return isIntermediate ? (asTrusted(certificate) ?? block) : block;
  });
}

/**
 * Returns the CA certificate as a TRUSTED CERTIFICATE PEM block, or null if its extendedKeyUsage
 * excludes TLS.
 */
function asTrusted(certificate: X509Certificate): string | null {
  // The trust settings override the CA's extendedKeyUsage, so list only the purposes that
  // extendedKeyUsage allows.
  const purposes = DER_OIDS.filter(([usage]) => allowsUsage(certificate, usage));
  if (purposes.length === 0) return null;
  const trust = derSequence(derSequence(Buffer.concat(purposes.map(([, oid]) => oid))));
  const base64 = Buffer.concat([certificate.raw, trust]).toString("base64");
  const lines = base64.replaceAll(/.{1,64}/g, "$&\n");
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`;
}

/** Encodes a DER SEQUENCE. The content must be shorter than 128 bytes. */
function derSequence(content: Buffer): Buffer {
  return Buffer.concat([Buffer.of(0x30, content.length), content]);
}

function parse(block: string): X509Certificate | null {
  try {
    return new X509Certificate(block);
  } catch {
    return null;
  }
}
