/** Tests tokens, certificates and keys in the encodings that editors and shells write. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createAuthority } from "@raftarium/certificates/testing";
import { CertificateFiles } from "./tls/index.ts";
import { readTokenFile } from "./token-file.ts";

const directory = mkdtempSync(join(tmpdir(), "raftarium-token-"));
const file = join(directory, "token");

const ENCODINGS = Object.entries<(text: string) => Buffer>({
  "UTF-8 with a BOM": (text) => Buffer.from(`\uFEFF${text}`),
  "UTF-16LE with a BOM": (text) => Buffer.from(`\uFEFF${text}`, "utf16le"),
  "UTF-16BE with a BOM": (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
});

test.each(ENCODINGS)(
  "a token is read from a file that is encoded as %s and has CRLF line endings",
  (_name, encode) => {
    writeFileSync(file, encode("very-secret-token\r\n"));
    expect(readTokenFile(file, "grpc")).toBe("very-secret-token");
  },
);

test.each(ENCODINGS)(
  "a certificate and its key are read from files that are encoded as %s and have CRLF line endings",
  (_name, encode) => {
    const files = createAuthority(mkdtempSync(join(directory, "ca-"))).client("ann");
    for (const path of [files.certFile, files.keyFile]) {
      writeFileSync(path, encode(readFileSync(path, "utf8").replaceAll("\n", "\r\n")));
    }
    expect(new CertificateFiles(files).texts.key).toMatch(/^-----BEGIN/);
  },
);

test.each([
  ["secret\nsecret", "several lines"],
  ["secret\u20AC", "another character at position 7"],
])("the error for the token %j names the cause and does not quote the token", (bytes, found) => {
  writeFileSync(file, bytes);
  for (const protocol of ["grpc", "http"] as const) {
    expect(() => readTokenFile(file, protocol)).toThrow(
      new Error(`expected one line of printable ASCII characters in ${file}, found ${found}`),
    );
  }
});

test.each([Buffer.from("secret\xFF", "latin1"), Buffer.from("secret", "utf16le")])(
  "a token that is not UTF-8 text is refused and not quoted",
  (bytes) => {
    writeFileSync(file, bytes);
    expect(() => readTokenFile(file, "grpc")).toThrow(
      /^expected UTF-8 text, got other bytes; save the file as UTF-8$/,
    );
  },
);
