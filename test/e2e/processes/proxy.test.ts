/** Tests that the commands ignore the proxy variables when they call a node or the web UI. */
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { bundledCommand } from "./bundled-command.ts";
import { CONTROL_TOKEN } from "./elections.ts";
import { playgroundOf } from "./playground.ts";
import { startChildProcess, stopChildProcess } from "./spawn.ts";
import { startStableCluster } from "./stable-cluster.ts";

/** Returns an environment whose proxy is a closed port, without the exemptions of the other tests. */
async function createDeadProxyEnvironment(): Promise<NodeJS.ProcessEnv> {
  const [port] = await freePorts(1);
  const inherited = Object.entries(process.env).filter(([name]) => !/_proxy$/i.test(name));
  const proxies = ["http_proxy", "https_proxy", "all_proxy", "grpc_proxy"]
    .flatMap((name) => [name, name.toUpperCase()])
    .map((name) => [name, `http://127.0.0.1:${port}`] as const);
  return { ...Object.fromEntries([...inherited, ...proxies]), NODE_USE_ENV_PROXY: "1" };
}

test("attach and client work although the proxy is unreachable", async () => {
  const cluster = await startStableCluster(1);
  onTestFinished(() => cluster.close());
  const { address } = await cluster.leader();
  const env = await createDeadProxyEnvironment();
  const start = (...args: string[]) => startChildProcess(process.execPath, args, tmpdir(), env);
  const tokenFile = join(tmpdir(), "token");
  writeFileSync(tokenFile, CONTROL_TOKEN);
  const command = await bundledCommand();
  const attach = start(command, "attach", address, "--port", "0", "--token-file", tokenFile);
  onTestFinished(() => stopChildProcess(attach));
  const { url } = await playgroundOf(attach);

  for (const args of [
    ["--endpoints", address, "put", "fruit", "pear"],
    ["--playground", url, "--recording", join(tmpdir(), "recording.jsonl.gz")],
  ]) {
    const client = start(command, "client", ...args);
    expect(await client.ended, client.output()).toBe(0);
  }
});
