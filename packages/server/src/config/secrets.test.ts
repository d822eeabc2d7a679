/** Tests that the errors of a configuration file do not quote tokens or keys. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadConfig } from "./load.ts";

const file = join(mkdtempSync(join(tmpdir(), "raftarium-config-")), "node.yaml");

test.each([
  ["attach:\n  token: secret", "attach.token: expected at least"],
  ["attach: secret-in-the-wrong-place", "a string of 25 characters"],
  ["attach:\n  token: *secret-like-an-alias", "put the token in single quotes"],
  ["attach:\n  token: |secret-like-a-block", "put the token in single quotes"],
  ["attach:\n  token: secret-in-l\u00E4tin-1", "save the file as UTF-8"],
  ["-----BEGIN PRIVATE KEY-----\nsecret\n-----END PRIVATE KEY-----\n", "a string of"],
])("the error for %j names the cause and does not quote the secret", (text, cause) => {
  writeFileSync(file, text, "latin1");
  expect(() => loadConfig(file)).toThrow(cause);
  expect(() => loadConfig(file)).not.toThrow("secret");
});
