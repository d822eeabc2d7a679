/**
 * Makes every CA in a CA file a trust anchor, as in Go and therefore in etcd.
 *
 * By default OpenSSL only accepts a chain that ends in a self-signed root, so a file that holds just the
 * issuing CA verifies nothing. Node.js's `allowPartialTrustChain` changes that for clients, but `tls.Server`
 * does not pass the option on. Both sides accept the PEM type TRUSTED CERTIFICATE, which is what
 * `openssl x509 -addtrust serverAuth -addtrust clientAuth` writes: the certificate, followed by the list of
 * purposes for which it is an anchor.
 */
import { X509Certificate, type KeyObject } from "node:crypto";
import { CLIENT_AUTH, SERVER_AUTH, allowsUsage } from "./key-usage.ts";

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const PEM_BLOCK = /-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g;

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

/** Returns the public key of each CA. A renewed CA has the same key. */
export function readAnchorKeys(pem: string): readonly KeyObject[] {
  return (pem.match(PEM_BLOCK) ?? []).flatMap((block) => {
    try {
      return new X509Certificate(block).publicKey;
    } catch {
      // The file may also hold a private key, or a CA whose algorithm OpenSSL lacks.
      return [];
    }
  });
}

/** Returns true if signatures lead from one of the keys to `leaf`, through `others` in any order. */
export function chainsTo(
  [leaf, ...others]: readonly X509Certificate[],
  keys: readonly KeyObject[],
): boolean {
  const isSigned = (certificate: X509Certificate) => keys.some((key) => certificate.verify(key));
  if (isSigned(leaf!)) return true;
  const issuers = others.filter((each) => each.ca && isSigned(each));
  const rest = others.filter((each) => !issuers.includes(each));
  const issuerKeys = issuers.map(({ publicKey }) => publicKey);
  return issuers.length > 0 && chainsTo([leaf!, ...rest], issuerKeys);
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
