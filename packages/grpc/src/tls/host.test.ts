/** Tests the matching of a server's certificate with the host that a client dialed. */
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createAuthority } from "@raftarium/certificates/testing";
import { createIdentityCheck } from "./host.ts";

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
