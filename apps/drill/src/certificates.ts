/** Generates the certificates of a drill with `--tls`. */
import { generateKeyPair } from "node:crypto";
import { join } from "node:path";
import { promisify } from "node:util";
import type { CertificateKeyPair, Subject } from "@raftarium/certificates";

export interface Certificates {
  readonly caFile: string;
  readonly node: CertificateKeyPair;
  readonly client: CertificateKeyPair;
}

/** RSA keys in PKCS #8 files are the only ones that every client library reads. */
async function createSubject(name: string): Promise<Subject> {
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: 2048 });
  return { commonName: `raftarium-drill-${name}`, privateKey };
}

export async function generateCertificates(directory: string): Promise<Certificates> {
  const [{ issueCertificate }, ca, node, client] = await Promise.all([
    // A drill without TLS does not load the ASN.1 library.
    import("@raftarium/certificates"),
    createSubject("ca"),
    createSubject("node"),
    createSubject("client"),
  ]);
  return {
    caFile: issueCertificate(join(directory, "ca"), ca, ca, { isAuthority: true }).certFile,
    node: issueCertificate(join(directory, "node"), node, ca, {
      hosts: ["127.0.0.1", "localhost"],
      usages: ["serverAuth", "clientAuth"],
    }),
    client: issueCertificate(join(directory, "client"), client, ca, { usages: ["clientAuth"] }),
  };
}
