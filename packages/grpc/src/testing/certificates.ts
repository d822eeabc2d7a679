/** Generates test certificates at run time with openssl. */
import { execFileSync } from "node:child_process";
import { join, parse } from "node:path";

export interface CertificateKeyPair {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface TestAuthority {
  readonly file: string;
  /** Issues a node certificate. `node` and `client` follow the instructions in docs/guides/tls-and-auth.md. */
  node(name: string, names?: string): CertificateKeyPair;
  client(name: string): CertificateKeyPair;
  /** Issues a certificate with exactly these extensions, in OpenSSL's syntax. */
  issue(name: string, extensions: readonly string[]): CertificateKeyPair;
  /** Creates an intermediate CA below this one. Its `file` holds only its own certificate. */
  intermediate(name: string, extensions?: readonly string[]): TestAuthority;
  /** Issues an expired certificate with the same name and key as the given one. */
  expire(certificate: CertificateKeyPair): CertificateKeyPair;
}

const KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc"];

/**
 * Creates a CA that writes its files to `directory`.
 *
 * @param signing further arguments of `openssl req` for the CA's own certificate; by default it is
 *   self-signed
 */
export function createAuthority(
  directory: string,
  authority = "ca",
  signing: readonly string[] = [],
): TestAuthority {
  const openssl = (...args: readonly string[]): void => {
    execFileSync("openssl", args, { cwd: directory, stdio: "pipe" });
  };
  const files = (name: string): CertificateKeyPair => ({
    certFile: join(directory, `${name}.crt`),
    keyFile: join(directory, `${name}.key`),
  });
  const own = files(authority);
  const issue = (name: string, extensions: readonly string[]): CertificateKeyPair => {
    const { certFile, keyFile } = files(name);
    const all = ["basicConstraints=critical,CA:FALSE", ...extensions];
    const added = all.flatMap((extension) => ["-addext", extension]);
    const signed = ["-CA", own.certFile, "-CAkey", own.keyFile, "-subj", `/CN=${name}`];
    openssl("req", "-x509", ...signed, ...KEY, ...added, "-keyout", keyFile, "-out", certFile);
    return { certFile, keyFile };
  };
  const self = ["-subj", `/CN=${authority}`, "-keyout", own.keyFile, "-out", own.certFile];
  openssl("req", "-x509", ...KEY, ...self, ...signing);
  return {
    file: own.certFile,
    issue,
    intermediate(name, extensions = []) {
      const all = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign", ...extensions];
      const added = all.flatMap((extension) => ["-addext", extension]);
      return createAuthority(directory, name, [
        "-CA",
        own.certFile,
        "-CAkey",
        own.keyFile,
        ...added,
      ]);
    },
    node: (name, names = "IP:127.0.0.1,DNS:localhost") =>
      issue(name, [`subjectAltName=${names}`, "extendedKeyUsage=serverAuth,clientAuth"]),
    client: (name) => issue(name, ["extendedKeyUsage=clientAuth"]),
    expire({ certFile, keyFile }) {
      const expired = `${certFile}-expired`;
      const request = `${certFile}-request`;
      openssl(
        "req",
        "-new",
        "-key",
        keyFile,
        "-subj",
        `/CN=${parse(certFile).name}`,
        "-out",
        request,
      );
      const signed = ["-CA", own.certFile, "-CAkey", own.keyFile];
      openssl("x509", "-req", "-in", request, ...signed, "-days", "-1", "-out", expired);
      return { certFile: expired, keyFile };
    },
  };
}
