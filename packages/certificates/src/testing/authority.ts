/** A certificate authority for tests. */
import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { join, parse } from "node:path";
import { issueCertificate } from "../issue.ts";
import type { CertificateKeyPair, CertificateProfile, Subject } from "../issue.ts";

export type { CertificateKeyPair };

export interface TestAuthority {
  readonly file: string;
  /** Issues a node certificate. */
  node(name: string): CertificateKeyPair;
  client(name: string): CertificateKeyPair;
  issue(name: string, profile: CertificateProfile): CertificateKeyPair;
  /** Creates an intermediate CA below this one. Its `file` holds only its own certificate. */
  intermediate(name: string, profile?: CertificateProfile): TestAuthority;
  /** Issues an expired certificate with the same name and key as the given one. */
  expire(certificate: CertificateKeyPair): CertificateKeyPair;
}

/** Creates a root CA that writes its files to `directory`. */
export function createAuthority(directory: string, name = "ca"): TestAuthority {
  const root = createSubject(name);
  return authorityOf(directory, root, root, {});
}

function createSubject(commonName: string): Subject {
  return { commonName, privateKey: generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey };
}

function authorityOf(
  directory: string,
  own: Subject,
  parent: Subject,
  ownProfile: CertificateProfile,
): TestAuthority {
  const path = join(directory, own.commonName);
  const issue = (name: string, profile: CertificateProfile): CertificateKeyPair =>
    issueCertificate(join(directory, name), createSubject(name), own, profile);
  return {
    file: issueCertificate(path, own, parent, { ...ownProfile, isAuthority: true }).certFile,
    issue,
    intermediate: (name, profile = {}) => authorityOf(directory, createSubject(name), own, profile),
    node: (name) =>
      issue(name, { hosts: ["127.0.0.1", "localhost"], usages: ["serverAuth", "clientAuth"] }),
    client: (name) => issue(name, { usages: ["clientAuth"] }),
    expire({ certFile, keyFile }) {
      const { name } = parse(certFile);
      const subject = { commonName: name, privateKey: createPrivateKey(readFileSync(keyFile)) };
      const notBefore = new Date("2020-01-01");
      return issueCertificate(join(directory, `${name}-expired`), subject, own, { notBefore });
    },
  };
}
