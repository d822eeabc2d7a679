/** Tests playground startup errors and shutdown: no node process may outlive the playground. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { once } from "node:events";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { PLAYGROUND_PROGRAM, playgroundOf, type Playground } from "./playground.ts";
import { consecutiveFreePorts } from "@raftarium/supervisor";
import { eventually, startChildProcess } from "./spawn.ts";
import { startStablePlayground, type StablePlayground } from "./stable-playground.ts";

async function start(...args: string[]): Promise<StablePlayground> {
  const playground = await startStablePlayground(["--nodes", "2", "--speed", "1", ...args]);
  onTestFinished(() => playground.close());
  return playground;
}

const emptyDirectory = () => mkdtempSync(join(tmpdir(), "raftarium-ends-"));

/** Returns true if the process is running. A zombie that has not been reaped yet counts as dead. */
function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    if (process.platform !== "linux") return true;
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    return !/^[ZX]/.test(stat.slice(stat.lastIndexOf(")") + 2));
  } catch {
    return false;
  }
}

async function pids(playground: Playground): Promise<number[]> {
  return (await playground.nodes()).map(({ pid = 0 }) => pid);
}

function waitForExit(nodes: readonly number[]): Promise<true> {
  return eventually("all node processes have exited", () => !nodes.some(isAlive));
}

test.each(["SIGTERM", "SIGINT"] as const)(
  "on %s the playground exits with code 0 and stops all nodes, including a paused one",
  async (signal) => {
    const playground = await start();
    const nodes = await pids(playground);
    await playground.call("PauseNode", { nodeId: "2" });
    expect(nodes.map(isAlive)).toEqual([true, true]);
    playground.running.child.kill(signal);
    expect(await playground.running.ended).toBe(0);
    await waitForExit(nodes);
  },
);

test("after SIGTERM to npx, which does not forward signals, the nodes exit and the playground's port is released", async () => {
  const npx = join(emptyDirectory(), "npx.cjs");
  writeFileSync(
    npx,
    'require("node:child_process").spawn("sh", ["-c", process.argv[2]], { stdio: "inherit" });',
  );
  const command = `'${process.execPath}' '${PLAYGROUND_PROGRAM}' --port 0 --nodes 1; :`;
  const playground = await playgroundOf(startChildProcess(process.execPath, [npx, command]));
  onTestFinished(() => playground.close());
  const nodes = await pids(playground);
  playground.running.child.kill("SIGTERM");
  await waitForExit(nodes);
  await expect.poll(() => playground.running.output()).toMatch(/have exited.*--keep-running/);
  await eventually("the web UI's port is free", () =>
    fetch(playground.url).then(
      () => undefined,
      () => true,
    ),
  );
});

test("after SIGKILL of the playground all nodes exit, including a paused one, and --data-dir keeps their data", async () => {
  const directory = emptyDirectory();
  const before = await start("--data-dir", directory);
  await before.put("fruit", "pear");
  const nodes = await before.nodes();
  await before.call("PauseNode", { nodeId: "2" });
  before.running.child.kill("SIGKILL");
  expect(await before.running.ended).toBe("SIGKILL");
  await waitForExit(nodes.map(({ pid = 0 }) => pid));

  const after = await start("--data-dir", directory);
  expect(await after.get("fruit")).toBe("pear");
  const again = await after.nodes();
  expect(again.map(({ incarnation }) => incarnation)).toEqual(["2", "2"]);
  expect(again.map(({ address }) => address)).toEqual(nodes.map(({ address }) => address));
  await after.close();

  const other = startChildProcess(process.execPath, [
    PLAYGROUND_PROGRAM,
    "--port=0",
    "--nodes=5",
    "--data-dir",
    directory,
  ]);
  expect(await other.ended).toBe(1);
  expect(other.output()).toContain("expected --nodes 2, which it was created with, got 5");
});

test("the playground reports a web UI or node port that is in use, and suggests a fix", async () => {
  const taken = (await consecutiveFreePorts(2)) + 1;
  const server = createServer().listen(taken, "127.0.0.1");
  await once(server, "listening");
  for (const [wanted, purpose] of [
    [taken, "the web UI"],
    [taken - 1, "node 1"],
  ] as const) {
    const playground = startChildProcess(process.execPath, [
      PLAYGROUND_PROGRAM,
      `--port=${wanted}`,
    ]);
    expect(await playground.ended).toBe(1);
    expect(playground.output()).toBe(
      `cannot listen on 127.0.0.1:${taken} for ${purpose}: expected a free port, but another ` +
        "program listens there; " +
        (purpose === "the web UI"
          ? "choose another with --port\n"
          : "stop that program, or choose other ports with --port\n"),
    );
  }
  await new Promise((resolve) => void server.close(resolve));
});

test("after a node has failed to start, the playground leaves no process and no temporary directory", async () => {
  const directory = emptyDirectory();
  const [machine, record] = [join(directory, "machine.mjs"), join(directory, "node-2.json")];
  // Node 2 never listens, and node 1 fails once node 2 is running.
  writeFileSync(
    machine,
    `import { existsSync, writeFileSync } from "node:fs";
     const config = process.argv.find((each) => each.endsWith(".yaml")) ?? "";
     const record = ${JSON.stringify(record)};
     if (config.endsWith("node-2.yaml")) {
       writeFileSync(record, JSON.stringify([process.pid, config]));
       for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
     }
     if (config.endsWith("node-1.yaml")) {
       while (!existsSync(record));
       process.exit(3);
     }
     const none = () => [];
     export default () => ({ apply: none, query: none, snapshot: none, restore: none,
       describe: none, rows: none, stateHash: () => "" });`,
  );
  const args = [PLAYGROUND_PROGRAM, "--port=0", "--nodes=2", `--state-machine=${machine}`];
  const playground = startChildProcess(process.execPath, args);
  expect(await playground.ended).toBe(1);
  const [pid, config] = JSON.parse(readFileSync(record, "utf8")) as [number, string];
  expect(isAlive(pid)).toBe(false);
  expect(existsSync(dirname(config))).toBe(false);
  expect(playground.output()).toMatch(/^cannot start node 1: .*exit 3/mu);
});
