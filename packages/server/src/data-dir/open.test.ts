/** Tests which files show that a data directory has lost its WAL. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createLog } from "../base/logger.ts";
import { validateConfig } from "../config/load.ts";
import { openDataDirectory } from "./open.ts";

/** Returns a function that opens and closes a directory which contains only this file. */
function directoryWith(name: string): () => Promise<void> {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-open-"));
  writeFileSync(join(dataDir, name), "1\n");
  const listen = "127.0.0.1:9";
  const file = { cluster: "demo", id: 1, listen, dataDir, peers: [{ id: 1, address: listen }] };
  const { config } = validateConfig(file, "node.yaml");
  return async () => (await openDataDirectory(config, createLog("silent", 1), null)).close();
}

test("a directory with founders but no WAL fails to open, also at the second attempt", async () => {
  const open = directoryWith("founders");
  await expect(open()).rejects.toThrow("log-*");
  await expect(open()).rejects.toThrow("log-*");
});

test.each(["incarnation", "member.json"])("a directory with only %s opens", async (name) => {
  await expect(directoryWith(name)()).resolves.toBeUndefined();
});
