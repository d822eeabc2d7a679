/** Issues the CA and the certificates of `raftarium init --hosts`. */
import { generateKeyPairSync } from "node:crypto";
import { join } from "node:path";
import { issueCertificate, type Subject } from "@raftarium/certificates";
import { splitAddress } from "@raftarium/server/base/address";

const AUTHORITY_DAYS = 3660;
/** Apple's systems reject a server's certificate that is valid for more than 825 days. */
const CERTIFICATE_DAYS = 732;
/** Certificates are backdated, because the hosts' clocks may be behind this one. */
const BACKDATE_MS = 24 * 60 * 60 * 1000;

/** Returns the names of the files that `issueCertificates` writes. */
export function listCertificateFiles(hosts: readonly string[]): readonly string[] {
  return ["ca", ...hosts, "client"].flatMap((name) => [`${name}.crt`, `${name}.key`]);
}

export function issueCertificates(
  directory: string,
  cluster: string,
  hosts: readonly string[],
): void {
  const notBefore = new Date(Date.now() - BACKDATE_MS);
  const validity = { notBefore, days: CERTIFICATE_DAYS };
  const ca = createSubject(`${cluster} CA`);
  issueCertificate(join(directory, "ca"), ca, ca, {
    isAuthority: true,
    notBefore,
    days: AUTHORITY_DAYS,
  });
  for (const host of hosts) {
    // A certificate has the ASCII form of a name, and an IPv6 address without brackets.
    const name = splitAddress(`${new URL(`http://${host}`).hostname}:0`).host;
    issueCertificate(join(directory, host), createSubject(name), ca, {
      ...validity,
      hosts: [...new Set([name, "localhost", "127.0.0.1"])],
      usages: ["serverAuth", "clientAuth"],
    });
  }
  // Some client libraries read only RSA keys.
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  issueCertificate(join(directory, "client"), { commonName: "client", privateKey }, ca, {
    ...validity,
    usages: ["clientAuth"],
  });
}

function createSubject(commonName: string): Subject {
  return { commonName, privateKey: generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey };
}
