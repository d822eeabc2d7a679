/** Tests the matching of a server's certificate with the host that a client dialed. */
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createAuthority } from "@raftarium/certificates/testing";
import { coversHost, createIdentityCheck } from "./host.ts";

test("a certificate covers the absolute form of its name", () => {
  const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-host-")));
  const { certFile } = authority.issue("server", { hosts: ["a.example", "b.example."] });
  const certificate = new X509Certificate(readFileSync(certFile));
  const hosts = ["a.example.", "b.example.", "c.example."];
  expect(hosts.map((host) => coversHost(certificate, host))).toEqual([true, true, false]);
});

test.each([
  ["::1", undefined],
  ["0:0:0:0:0:0:0:1", undefined],
  ["::2", "ERR_TLS_CERT_ALTNAME_INVALID"],
  ["fe80::1%lo", "ERR_TLS_CERT_ALTNAME_INVALID"],
  ["localhost", "ERR_TLS_CERT_ALTNAME_INVALID"],
])("at %s, a certificate for ::1 gives the error %s", (host, code) => {
  const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-host-")));
  const { certFile } = authority.issue("server", { hosts: ["::1"] });
  const certificate = new X509Certificate(readFileSync(certFile)).toLegacyObject();
  // Without the parsed names, the check of every Node.js fails, as that of 24.18 does with them.
  const error = createIdentityCheck(host)("", { ...certificate, subjectaltname: "" });
  expect((error as NodeJS.ErrnoException | undefined)?.code).toBe(code);
});
