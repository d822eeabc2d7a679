/** Tests how a lost WAL is detected, and what a failed initialization leaves behind. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createLog } from "../base/logger.ts";
import { validateConfig } from "../config/load.ts";
import { initializeDataDirectories } from "./initialize.ts";
import { openDataDirectory } from "./open.ts";

function createConfig() {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-open-"));
  const listen = "127.0.0.1:9";
  const file = { cluster: "demo", id: 1, listen, dataDir, peers: [{ id: 1, address: listen }] };
  return validateConfig(file, "node.yaml").config;
}

/** Returns a function that opens and closes a directory which contains only this file. */
function directoryWith(name: string): () => Promise<void> {
  const config = createConfig();
  writeFileSync(join(config.dataDir, name), "1\n");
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

test("deleting the active WAL segment is a fatal error", async () => {
  const config = createConfig();
  let onFatal: (error: Error) => void;
  const fatal = new Promise<Error>((resolve) => (onFatal = resolve));
  const data = await openDataDirectory(config, createLog("silent", 1), null, onFatal!);
  onTestFinished(() => data.close());
  rmSync(join(config.dataDir, "log-0000000001"));
  expect((await fatal).message).toContain("expected its log-0000000001, found none");
});

test("a failed initialization removes only the node's files, and leaves its marker", async () => {
  const [config, log] = [createConfig(), createLog("silent", 1)];
  const create = (name: string): void => writeFileSync(join(config.dataDir, name), "1\n");
  create("addresses");
  const initialize = () =>
    initializeDataDirectories(
      [config],
      log,
      () => Promise.resolve({ index: 1, write, onWritten() {} }),
      () => {},
    );
  const write = async (): Promise<void> => {
    for (const name of ["incarnation", "documents.db"]) create(name);
    // An attempt that does not get the lock removes nothing.
    await expect(initialize()).rejects.toThrow("uses it");
    expect(readdirSync(config.dataDir)).toContain("incarnation");
    throw new Error("planted");
  };
  await expect(initialize()).rejects.toThrow("planted");
  expect(readdirSync(config.dataDir).toSorted()).toEqual([
    "addresses",
    "documents.db",
    "lock.db",
    "restoring",
  ]);
});
