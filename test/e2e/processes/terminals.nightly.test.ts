/**
 * Tests which processes exit when their terminal closes, starting the playground through npx as the
 * README does. These tests need Linux, where script(1) provides the pseudo-terminals.
 */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { eventually, startChildProcess, type RunningProcess } from "./spawn.ts";

const root = join(import.meta.dirname, "../../..");
const START = "npx --yes pnpm@12 start --port 0 --nodes 1";

/**
 * The process ids of the playgrounds that the current test started, which are killed during
 * cleanup.
 */
const playgroundPids: number[] = [];

afterEach(() => {
  for (const pid of playgroundPids.splice(0)) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process has already exited, as expected.
    }
  }
});

/**
 * A preload module that simulates a closed terminal by sending the node SIGHUP as soon as it logs
 * "listening".
 */
const SIGHUP_PRELOAD = `
const { write } = process.stdout;
process.stdout.write = (text) => {
  const written = write.call(process.stdout, text);
  if (text.includes("listening")) process.kill(process.pid, "SIGHUP");
  return written;
};`;

/** Opens a pseudo-terminal with an interactive shell and types `command` into it. */
function runInTerminal(command: string): RunningProcess {
  const terminal = startChildProcess("script", ["-qfc", "bash --norc -i", "/dev/null"], root);
  terminal.child.stdin?.write(`${command}\n`);
  return terminal;
}

interface RunningPlayground {
  readonly url: string;
  /** The process id of the playground itself, not of npx or the shell. */
  readonly pid: number;
}

async function waitUntilReady(terminal: RunningProcess): Promise<RunningPlayground> {
  const [, url = ""] = await eventually(
    "the ready line",
    () => /Raftarium is ready at (http:\S+)/.exec(terminal.output()),
    60_000,
  );
  const response = await fetch(`${url}/raftarium.playground.v1.PlaygroundService/GetCluster`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: "{}",
  });
  const { nodes } = (await response.json()) as { readonly nodes: readonly { pid: number }[] };
  const pid = parentOf(nodes[0]!.pid);
  playgroundPids.push(pid);
  return { url, pid };
}

/**
 * Returns the parent's process id, which is field 4 in proc_pid_stat(5). The closing parenthesis
 * ends field 2.
 */
function parentOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]);
}

const isResponding = ({ url }: RunningPlayground): Promise<boolean> =>
  fetch(url).then(
    ({ ok }) => ok,
    () => false,
  );

const waitUntilDown = (playground: RunningPlayground): Promise<true> =>
  eventually("the playground stops responding", async () => !(await isResponding(playground)));

describe("a playground", () => {
  beforeEach(({ skip }) => skip(process.platform !== "linux", "script -c exists only on Linux"));

  test("a background playground outlives its shell and exits when npx is terminated", async () => {
    const terminal = runInTerminal(`${START} &`);
    const playground = await waitUntilReady(terminal);
    const [, npx = ""] = /^\[1\] (\d+)/m.exec(terminal.output()) ?? [];
    terminal.child.stdin?.write("exit\n");
    await terminal.ended;
    expect(await isResponding(playground)).toBe(true);
    process.kill(Number(npx), "SIGTERM");
    await waitUntilDown(playground);
  });

  test("a playground exits when its terminal closes, unless --keep-running is set", async () => {
    const [terminal, other] = [runInTerminal(START), runInTerminal(`${START} --keep-running`)];
    const [playground, kept] = await Promise.all([waitUntilReady(terminal), waitUntilReady(other)]);
    for (const { child } of [terminal, other]) child.kill("SIGKILL");
    await waitUntilDown(playground);
    expect(await isResponding(kept)).toBe(true);
    process.kill(kept.pid, "SIGTERM");
    await waitUntilDown(kept);
  });
});

describe("a node", () => {
  beforeEach(({ skip }) => skip(process.platform !== "linux", "only Linux has /dev/full"));

  test("a node shuts down gracefully on SIGHUP unless --keep-running is set, even if it cannot write to stderr", async () => {
    const directory = mkdtempSync(join(tmpdir(), "raftarium-terminals-"));
    const start = (name: string, flags: string): RunningProcess => {
      const config = join(directory, `${name}.yaml`);
      const peers = '[{ id: 1, address: "127.0.0.1:0" }]';
      writeFileSync(
        config,
        `{ cluster: c, id: 1, listen: "127.0.0.1:0", dataDir: ${config}.d, peers: ${peers} }`,
      );
      // Every write to /dev/full fails, as on a full disk.
      const node = `'${process.execPath}' apps/node/src/main.ts --config ${config} ${flags}`;
      const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(SIGHUP_PRELOAD)}`;
      return startChildProcess("sh", ["-c", `exec ${node} 2>/dev/full`], root, {
        ...process.env,
        NODE_OPTIONS,
      });
    };
    const [node, kept] = [start("a", ""), start("b", "--keep-running")];
    expect(await node.ended).toBe(0);
    await eventually("the node is listening", () => kept.output().includes("listening"));
    kept.child.kill("SIGTERM");
    expect(await kept.ended).toBe(0);
  });
});
