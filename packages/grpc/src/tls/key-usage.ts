/** Reads a certificate's extendedKeyUsage extension (RFC 5280, section 4.2.1.12). */
import type { X509Certificate } from "node:crypto";

export const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
export const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

export function hasExtendedKeyUsage({ keyUsage }: X509Certificate): boolean {
  // Node.js returns undefined if the certificate lacks the extendedKeyUsage extension, although its
  // type declarations say otherwise.
  return (keyUsage as string[] | undefined) !== undefined;
}

/** A certificate without an extendedKeyUsage extension is valid for every usage. */
export function allowsUsage(certificate: X509Certificate, usage: string): boolean {
  return !hasExtendedKeyUsage(certificate) || certificate.keyUsage.includes(usage);
}
