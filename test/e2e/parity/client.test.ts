/** Runs our client library and `raftarium client` against etcd. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished } from "vitest";
import { expectClientGuideToWork } from "../package/client-guide.ts";
import { ExternalProject, root } from "../package/external-project.ts";
import { bundledCommand } from "../processes/bundled-command.ts";
import { startChildProcess, stopChildProcess } from "../processes/spawn.ts";
import { etcdTest, startEtcd } from "./server-pair.ts";

/** The guide's election has the default TTL of 10 s, and etcd looks for expired leases every 500 ms. */
const LEAD_SECONDS = 12;

async function startEtcdForTest(): Promise<string> {
  const { port, etcdProcess } = await startEtcd();
  onTestFinished(() => stopChildProcess(etcdProcess));
  await expect.poll(() => etcdProcess.output()).toContain("ready to serve client requests");
  return `127.0.0.1:${port}`;
}

etcdTest("the client guide's programs and `client lock` work on etcd beyond a TTL", async () => {
  const [address, command] = await Promise.all([startEtcdForTest(), bundledCommand()]);
  const project = new ExternalProject();
  onTestFinished(() => project.remove());
  // The sources stand in for the package, which package.test.ts installs.
  const library = pathToFileURL(join(root, "apps/raftarium/libraries/client.ts"));
  project.write("node_modules/raftarium/client.mjs", `export * from "${library.href}";`);
  project.write("node_modules/raftarium/package.json", '{"exports":{"./client":"./client.mjs"}}');

  const client = [command, "client", "--endpoints", address];
  const lock = project.start("node", ...client, "lock", "backup", "sleep", `${LEAD_SECONDS}`);
  onTestFinished(() => stopChildProcess(lock));
  const runClient = (...args: readonly string[]): string =>
    project.exec("node", ...client, ...args);
  await expectClientGuideToWork(project, address, runClient, LEAD_SECONDS);
  expect(await lock.ended, lock.output()).toBe(0);
});

etcdTest("`client lock` names etcd's grpc-proxy as the cause of a lost lock", async () => {
  const [address, command] = await Promise.all([startEtcdForTest(), bundledCommand()]);
  const proxyAddress = `127.0.0.1:${(await freePorts(1))[0]}`;
  const options = [`--endpoints=${address}`, `--listen-addr=${proxyAddress}`];
  const proxy = startChildProcess("etcd", ["grpc-proxy", "start", ...options]);
  onTestFinished(() => stopChildProcess(proxy));
  await expect.poll(() => proxy.output()).toContain("started gRPC proxy");

  const args = [command, "client", "--endpoints", proxyAddress, "lock", "--ttl", "5", "backup"];
  expect(() => execFileSync(process.execPath, args, { stdio: "pipe", timeout: 60_000 })).toThrow(
    "not renewed within its TTL: the server canceled the renewal, as etcd's grpc-proxy does",
  );
});
