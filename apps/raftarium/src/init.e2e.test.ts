/** Tests what `raftarium init` creates. */
import { X509Certificate } from "node:crypto";
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadConfig } from "@raftarium/server/config/load";
import { readFounders } from "@raftarium/server/data-dir/founders";
import { expect, test, vi } from "vitest";
import { init } from "./init.ts";

const YEAR_MS = 365.25 * 24 * 60 * 60 * 1000;

const createDirectory = (): string => mkdtempSync(join(tmpdir(), "raftarium-init-"));

async function runInit(args: readonly string[], directory = createDirectory()) {
  using _stdout = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  using _stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const exitCode = await init([directory, ...args], "raftarium");
  const configOf = (name: string) => loadConfig(join(directory, `${name}.yaml`)).config;
  return { exitCode, directory, configOf };
}

test("each local cluster gets its own name, and is founded unless --manual-bootstrap is given", async () => {
  const founded = await runInit([]);
  const manual = await runInit(["--manual-bootstrap"]);
  for (const name of ["node1", "node2", "node3"]) {
    const { cluster, dataDir, bootstrap } = founded.configOf(name);
    expect([cluster, bootstrap]).toEqual([founded.configOf("node1").cluster, false]);
    expect(Object.keys(readFounders(dataDir))).toEqual(["1", "2", "3"]);
    expect(manual.configOf(name).cluster).not.toBe(cluster);
    expect(existsSync(manual.configOf(name).dataDir)).toBe(false);
  }
});

test("--hosts issues lasting certificates for the nodes and a client, and requires them", async () => {
  const { directory, configOf } = await runInit(["--hosts", "Pi1,10.0.0.2,[fd00::3]"]);
  const read = (name: string) => new X509Certificate(readFileSync(join(directory, `${name}.crt`)));
  const yearsOf = (name: string) => (Date.parse(read(name).validTo) - Date.now()) / YEAR_MS;
  expect(yearsOf("ca")).toBeGreaterThan(10);
  for (const name of ["Pi1", "10.0.0.2", "[fd00::3]", "client"]) {
    expect(read(name).verify(read("ca").publicKey)).toBe(true);
    expect(yearsOf(name)).toBeGreaterThan(2);
  }
  expect(read("Pi1").checkHost("pi1")).toBe("pi1");
  expect(read("10.0.0.2").checkIP("10.0.0.2")).toBe("10.0.0.2");
  expect(read("[fd00::3]").checkIP("fd00::3")).toBe("fd00::3");
  // The only usage is clientAuth, so the client cannot act as a node.
  expect(read("client").keyUsage).toEqual(["1.3.6.1.5.5.7.3.2"]);
  expect(configOf("Pi1")).toMatchObject({
    tls: { trustedCaFile: "ca.crt", allowPlain: false },
    peerTls: { trustedCaFile: "ca.crt" },
  });
  if (process.platform !== "win32")
    expect(statSync(join(directory, "ca.key")).mode & 0o777).toBe(0o600);
});

test.each(["--tls", "--insecure"])("--hosts with %s issues no certificate", async (flag) => {
  const { directory, configOf } = await runInit(["--hosts", "a", flag]);
  expect(readdirSync(directory).toSorted()).toEqual(["a.yaml", "watch.token"]);
  expect(configOf("a").insecure).toBe(flag === "--insecure");
});

test.each([
  ["", "node-2"],
  ["--hosts a,b", "ca.key"],
  ["--hosts a,CA", "other"],
  ["--hosts a,A.", "other"],
  ["--hosts a,my_host", "other"],
  ["--hosts a --tls --insecure", "other"],
  ["--insecure", "other"],
])("'init %s' beside the file %s is refused, and writes nothing", async (args, existing) => {
  const directory = createDirectory();
  writeFileSync(join(directory, existing), "mine");
  const { exitCode } = await runInit(args.split(" ").filter(Boolean), directory);
  expect([exitCode, readdirSync(directory)]).toEqual([64, [existing]]);
});
