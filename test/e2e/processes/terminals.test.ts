/**
 * In real terminals, started by the real npx as the README says: who ends with whom. Linux, whose
 * script(1) opens them.
 */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { eventually, run, type Running } from "./spawn.ts";

const root = join(import.meta.dirname, "../../..");
const START = "npx --yes pnpm@12 start --port 0 --nodes 1";

/** Of a playground; it ends when these are told to. */
const started: number[] = [];

afterEach(() => {
  for (const pid of started.splice(0)) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // It has ended, as it should.
    }
  }
});

/** For a node's environment: its terminal is closed as soon as it says that it listens. */
const CLOSED_AT_ONCE = `
const { write } = process.stdout;
process.stdout.write = (text) => {
  const written = write.call(process.stdout, text);
  if (text.includes("listening")) process.kill(process.pid, "SIGHUP");
  return written;
};`;

/** A terminal with a shell in it, where somebody types this. */
function type(command: string): Running {
  const terminal = run("script", ["-qfc", "bash --norc -i", "/dev/null"], root);
  terminal.child.stdin?.write(`${command}\n`);
  return terminal;
}

interface Served {
  readonly url: string;
  /** Of the playground itself. */
  readonly pid: number;
}

async function ready(terminal: Running): Promise<Served> {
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
  started.push(pid);
  return { url, pid };
}

/** proc_pid_stat(5): the 4th field, of which two stand before the closing bracket. */
function parentOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]);
}

const answers = ({ url }: Served): Promise<boolean> =>
  fetch(url).then(
    ({ ok }) => ok,
    () => false,
  );

const ended = (served: Served): Promise<true> =>
  eventually("no answer any more", async () => !(await answers(served)));

describe.runIf(process.platform === "linux")("a playground", () => {
  test("in the background outlives its shell, and ends with npx", async () => {
    const terminal = type(`${START} &`);
    const served = await ready(terminal);
    const [, npx = ""] = /^\[1\] (\d+)/m.exec(terminal.output()) ?? [];
    terminal.child.stdin?.write("exit\n");
    await terminal.ended;
    expect(await answers(served)).toBe(true);
    process.kill(Number(npx), "SIGTERM");
    await ended(served);
  });

  test("ends with its terminal, unless it is to keep running", async () => {
    const [terminal, other] = [type(START), type(`${START} --keep-running`)];
    const [served, kept] = await Promise.all([ready(terminal), ready(other)]);
    for (const { child } of [terminal, other]) child.kill("SIGKILL");
    await ended(served);
    expect(await answers(kept)).toBe(true);
    process.kill(kept.pid, "SIGTERM");
    await ended(kept);
  });
});

describe.runIf(process.platform === "linux")("a node", () => {
  test("leaves in good order with its terminal, unless it is to keep running; with or without a log", async () => {
    const directory = mkdtempSync(join(tmpdir(), "raftarium-terminals-"));
    const start = (name: string, flags: string): Running => {
      const config = join(directory, `${name}.yaml`);
      const peers = '[{ id: 1, address: "127.0.0.1:0" }]';
      writeFileSync(
        config,
        `{ cluster: c, id: 1, listen: "127.0.0.1:0", dataDir: ${config}.d, peers: ${peers} }`,
      );
      // Every write to /dev/full fails, as on a full disk.
      const node = `'${process.execPath}' apps/node/src/main.ts --config ${config} ${flags}`;
      const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(CLOSED_AT_ONCE)}`;
      return run("sh", ["-c", `exec ${node} 2>/dev/full`], root, { ...process.env, NODE_OPTIONS });
    };
    const [node, kept] = [start("a", ""), start("b", "--keep-running")];
    expect(await node.ended).toBe(0);
    await eventually("it listens", () => kept.output().includes("listening"));
    kept.child.kill("SIGTERM");
    expect(await kept.ended).toBe(0);
  });
});
