/** Tests the certificates that `--tls` generates. */
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { generateCertificates } from "./certificates.ts";

const load = (file: string): X509Certificate => new X509Certificate(readFileSync(file));

test("one CA signs the node and client certificates, and the node's is valid for 127.0.0.1", async () => {
  const { caFile, node, client } = await generateCertificates(mkdtempSync(join(tmpdir(), "tls-")));
  const authority = load(caFile);
  expect(authority.ca).toBe(true);
  expect(load(node.certFile).checkIP("127.0.0.1")).toBe("127.0.0.1");
  for (const { certFile } of [node, client]) {
    expect(load(certFile).verify(authority.publicKey)).toBe(true);
  }
});
