/** Tests loading, validating and reloading TLS certificate files. */
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import {
  createAuthority,
  type CertificateKeyPair,
  type TestAuthority,
} from "@raftarium/certificates/testing";
import { CertificateFiles } from "./certificate-files.ts";

let directory: string;
let authority: TestAuthority;
let first: CertificateKeyPair;
let second: CertificateKeyPair;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-tls-"));
  authority = createAuthority(directory);
  first = authority.node("first");
  second = authority.node("second");
});

const problemWith = (files: object): string => {
  try {
    return new CertificateFiles(files).warnings.join("\n");
  } catch (error) {
    return (error as Error).message;
  }
};

test("a key that everyone can read is reported with a remedy", ({ skip }) => {
  skip(process.platform === "win32", "files have no mode bits on Windows");
  const { certFile, keyFile } = first;
  const open = join(directory, "open.key");
  copyFileSync(keyFile, open);
  chmodSync(open, 0o644);
  expect(problemWith({ certFile, keyFile: open })).toContain(`(mode 644): chmod 600 ${open}`);
});

test("an unusable or suspect TLS file is reported with its cause and a remedy", () => {
  const { certFile, keyFile } = first;
  expect(problemWith({ ...first, trustedCaFile: authority.file })).toBe("");
  expect(problemWith({ certFile, keyFile: second.keyFile })).toContain(
    `second.key: expected the key of the certificate in ${certFile}, found another`,
  );
  expect(problemWith({ certFile: keyFile, keyFile })).toContain(
    "CERTIFICATE-----), found private key",
  );
  expect(problemWith({ certFile, keyFile: certFile })).toContain(
    "without a passphrase, found none",
  );
  expect(problemWith({ certFile })).toContain("expected a certificate and its key, got only");
  expect(problemWith({ trustedCaFile: "nowhere.crt" })).toContain(
    "expected a readable file, found no nowhere.crt in the working directory",
  );
  expect(problemWith(authority.expire(first))).toContain(
    "expected a valid certificate, found one that expired",
  );
});

test("rotated TLS files apply from the next connection, and a half-finished rotation is ignored", () => {
  const certFile = join(directory, "used.crt");
  const keyFile = join(directory, "used.key");
  copyFileSync(first.certFile, certFile);
  copyFileSync(first.keyFile, keyFile);
  const messages: string[] = [];
  const files = new CertificateFiles({ certFile, keyFile }, (text) => messages.push(text));
  const before = files.context;
  expect(files.context).toBe(before);
  copyFileSync(second.certFile, certFile);
  expect(files.context).toBe(before);
  expect(files.context).toBe(before);
  expect(messages).toEqual([
    expect.stringContaining("found another; the previously loaded files stay in use"),
  ]);
  copyFileSync(second.keyFile, keyFile);
  expect(files.context).not.toBe(before);
  expect(messages.at(-1)).toBe(`read ${certFile}, ${keyFile} again: new connections use it`);
  writeFileSync(keyFile, "");
  rmSync(certFile);
  expect(files.context).toBeDefined();
});

test.for(["certFile", "trustedCaFile"])(
  "a %s behind a symbolic link is read again, as in a Kubernetes Secret",
  (key, { skip }) => {
    skip(process.platform === "win32", "symbolic links need a privilege on Windows");
    const [target, link] = [join(directory, `${key}.target`), join(directory, `${key}.link`)];
    copyFileSync(first.certFile, target);
    symlinkSync(target, link);
    const files = new CertificateFiles({ ...first, [key]: link });
    const before = files.context;
    appendFileSync(target, readFileSync(authority.file));
    expect(files.context).not.toBe(before);
  },
);

test("a certificate that is about to expire is logged once a day", () => {
  const messages: string[] = [];
  const files = new CertificateFiles(first, (text) => messages.push(text));
  // Advance 20 days. Test certificates are valid for 30 days, so this one is then about to expire.
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 20 * 86_400_000 });
  onTestFinished(() => void vi.useRealTimers());
  expect(files.context).toBe(files.context);
  expect(messages).toEqual([expect.stringContaining("this certificate expires")]);
});
