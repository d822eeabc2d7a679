/** Generates the certificates of a drill with `--tls`. The commands suit OpenSSL and LibreSSL. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { UsageError } from "@raftarium/system/command-line";

export interface KeyPair {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface Certificates {
  readonly caFile: string;
  readonly node: KeyPair;
  readonly client: KeyPair;
}

const CONFIGURATION = `
[req]
distinguished_name = name
[name]
[ca]
basicConstraints = critical,CA:TRUE
keyUsage = critical,keyCertSign
subjectKeyIdentifier = hash
[node]
subjectAltName = IP:127.0.0.1,DNS:localhost
extendedKeyUsage = serverAuth,clientAuth
authorityKeyIdentifier = keyid
[client]
extendedKeyUsage = clientAuth
authorityKeyIdentifier = keyid
`;

/** RSA keys in PKCS #8 files are the only ones that every client library reads. */
const request = (name: string): string =>
  `req -config openssl.cnf -newkey rsa:2048 -nodes -keyout ${name}.key -subj /CN=raftarium-drill-${name}`;

/** @throws UsageError if openssl is missing or fails. */
export async function generateCertificates(directory: string): Promise<Certificates> {
  const openssl = (line: string) =>
    promisify(execFile)("openssl", line.split(" "), { cwd: directory }).catch((error: Error) => {
      throw new UsageError(
        `--tls needs a working openssl on the PATH, got: ${error.message.trim()}`,
      );
    });
  async function issue(name: string, serial: number): Promise<KeyPair> {
    await openssl(`${request(name)} -out ${name}.csr`);
    await openssl(
      `x509 -req -in ${name}.csr -CA ca.crt -CAkey ca.key -set_serial ${serial} -sha256 -days 30 ` +
        `-extfile openssl.cnf -extensions ${name} -out ${name}.crt`,
    );
    return { certFile: join(directory, `${name}.crt`), keyFile: join(directory, `${name}.key`) };
  }
  writeFileSync(join(directory, "openssl.cnf"), CONFIGURATION);
  await openssl(`${request("ca")} -x509 -sha256 -days 30 -extensions ca -out ca.crt`);
  const [node, client] = await Promise.all([issue("node", 1), issue("client", 2)]);
  return { caFile: join(directory, "ca.crt"), node, client };
}
