/** How a playground ends: whatever happens to it, no process of its nodes stays behind. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { once } from "node:events";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { playgroundOf, startPlayground, type Playground } from "./playground.ts";
import { freePortsInARow } from "./ports.ts";
import { eventually, run } from "./spawn.ts";

const main = join(import.meta.dirname, "../../../apps/playground/src/main.ts");

async function start(...args: string[]): Promise<Playground> {
  const playground = await startPlayground(["--nodes", "3", "--speed", "1", ...args]);
  onTestFinished(() => playground.close());
  return playground;
}

const emptyDirectory = () => mkdtempSync(join(tmpdir(), "raftarium-ends-"));

/** False for a zombie too: nobody may have collected it yet. */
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

function gone(nodes: readonly number[]): Promise<true> {
  return eventually("all nodes gone", () => !nodes.some(isAlive));
}

test.each(["SIGTERM", "SIGINT"] as const)(
  "%s: it ends with exit code 0, a paused node included",
  async (signal) => {
    const playground = await start();
    const nodes = await pids(playground);
    await playground.call("PauseNode", { nodeId: "2" });
    expect(nodes.map(isAlive)).toEqual([true, true, true]);
    playground.running.child.kill(signal);
    expect(await playground.running.ended).toBe(0);
    await gone(nodes);
  },
);

test("SIGKILL: it can do nothing any more, and still no node stays behind, not even a paused one", async () => {
  const playground = await start();
  const nodes = await pids(playground);
  await playground.call("PauseNode", { nodeId: "2" });
  playground.running.child.kill("SIGKILL");
  expect(await playground.running.ended).toBe("SIGKILL");
  await gone(nodes);
});

test("SIGTERM to npx, which passes nothing on: no process stays behind, and the port is free", async () => {
  const npx = join(emptyDirectory(), "npx.cjs");
  writeFileSync(
    npx,
    'require("node:child_process").spawn("sh", ["-c", process.argv[2]], { stdio: "inherit" });',
  );
  const command = `'${process.execPath}' '${main}' --port 0 --nodes 1; :`;
  const playground = await playgroundOf(run(process.execPath, [npx, command]));
  onTestFinished(() => playground.close());
  const nodes = await pids(playground);
  playground.running.child.kill("SIGTERM");
  await gone(nodes);
  await eventually("the page's port is free", () =>
    fetch(playground.url).then(
      () => undefined,
      () => true,
    ),
  );
});

test("with --data-dir, what was written is there after a SIGKILL and a new start", async () => {
  const directory = emptyDirectory();
  const before = await start("--data-dir", directory);
  await before.put("fruit", "pear");
  const nodes = await before.nodes();
  before.running.child.kill("SIGKILL");
  await before.running.ended;
  await gone(nodes.map(({ pid = 0 }) => pid));

  const after = await start("--data-dir", directory);
  expect(await after.get("fruit")).toBe("pear");
  const again = await after.nodes();
  expect(again.map(({ incarnation }) => incarnation)).toEqual(["2", "2", "2"]);
  expect(again.map(({ address }) => address)).toEqual(nodes.map(({ address }) => address));
  await after.close();

  const other = run(process.execPath, [main, "--port=0", "--nodes=5", "--data-dir", directory]);
  expect(await other.ended).toBe(1);
  expect(other.output()).toContain("expected --nodes 3, which it was created with, got 5");
});

test("a port that is taken, for the page or for a node, is named with what to do", async () => {
  const taken = (await freePortsInARow(2)) + 1;
  const server = createServer().listen(taken, "127.0.0.1");
  await once(server, "listening");
  for (const [wanted, purpose] of [
    [taken, "the web UI"],
    [taken - 1, "node 1"],
  ] as const) {
    const playground = run(process.execPath, [main, `--port=${wanted}`]);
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

test("a wrong flag is named, and nothing is started", async () => {
  const playground = run(process.execPath, [main, "--nodes", "12"]);
  expect(await playground.ended).toBe(1);
  expect(playground.output()).toContain("Expected a whole number from 1 to 9, got '12'.");
});
