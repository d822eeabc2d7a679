/** Tests the program's process with real shell commands: exits, daemons, signals and environment. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { OPERATOR_VARIABLE } from "@raftarium/protocol/headers";
import { environmentFor, expandPlaceholders, requireExecutable } from "./environment.ts";
import { awaitSuccess, runSetup, startLoadCommand } from "./hooks.ts";
import { createCommandLauncher } from "./launcher.ts";
import { OutputLog } from "./output-log.ts";
import { ProcessTree } from "@raftarium/system/process-tree";
import { nowUs } from "@raftarium/system/event-loop";
import { ProgramProcess } from "./program.ts";

function createContext() {
  const launcher = createCommandLauncher();
  const controller = new AbortController();
  onTestFinished(() => {
    controller.abort();
    return launcher.close();
  });
  return { launcher, env: process.env, signal: controller.signal };
}

async function start(script: string) {
  const output = new OutputLog(nowUs);
  const program = new ProgramProcess(
    createContext().launcher,
    ["sh", "-c", script],
    process.env,
    output,
  );
  await program.restart();
  const texts = () => output.between(0).map(({ text }) => text);
  /** Waits until the script has printed `count` pids, and returns them. */
  async function printedPids(count: number): Promise<readonly number[]> {
    await expect.poll(texts).toHaveLength(count);
    return texts().map(Number);
  }
  return { program, texts, printedPids };
}

/** Returns the state letter of a process (see proc(5)), or null if it has exited. */
function stateOf(pid: number): string | null {
  try {
    return /\) ([^ZX]) /.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))?.[1] ?? null;
  } catch {
    return null;
  }
}

test("the restart callback is called for a restart of the program, but not for its first start", async () => {
  let restartCount = 0;
  const { launcher, env } = createContext();
  const output = new OutputLog(nowUs);
  const program = new ProgramProcess(launcher, ["sleep", "600"], env, output, () => restartCount++);
  await program.restart();
  expect(restartCount).toBe(0);
  await program.restart();
  expect(restartCount).toBe(1);
});

describe("a program that forks", () => {
  beforeEach(({ skip }) =>
    skip(process.platform !== "linux", "only Linux lists descendants in /proc"),
  );

  test("pause, resume and stop reach all of a program's descendants, even in other sessions", async () => {
    const { program, printedPids } = await start(
      [
        "sleep 600 & echo $!",
        // An orphan in another session can be found only by the marker in its environment.
        "(setsid sh -c 'echo $$; exec sleep 600' &)",
        // A child without the marker can be found only through its parent.
        "env -i setsid sh -c 'echo $$; exec sleep 600' &",
        "wait",
      ].join("\n"),
    );
    const pids = await printedPids(3);
    program.pause();
    await expect.poll(() => pids.map(stateOf)).toEqual(["T", "T", "T"]);
    program.resume();
    await expect.poll(() => pids.map(stateOf)).toEqual(["S", "S", "S"]);
    program.pause();
    await program.stop();
    expect(pids.map(stateOf)).toEqual([null, null, null]);
  });

  test("stopping a program that ignores SIGTERM kills it", async () => {
    const { program, printedPids } = await start("trap '' TERM; sleep 600 & echo $!; wait");
    const pids = await printedPids(1);
    await program.stop();
    expect(pids.map(stateOf)).toEqual([null]);
  });

  test("a program counts as exited when its first process fails, and its other processes are stopped", async () => {
    const { program, printedPids } = await start("sleep 600 & echo $!; exit 3");
    const pids = await printedPids(1);
    await expect.poll(() => program.exit()).toBe("exit code 3");
    await expect.poll(() => pids.map(stateOf)).toEqual([null]);
  });

  test("a process tree does not include a later session that reuses its root pid", async () => {
    // The shell stands in for a process that has reused the pid: its session begins only later.
    const stranger = spawn("sh", ["-c", "read line; exec setsid sh -c 'echo ready; exec cat'"]);
    onTestFinished(() => void stranger.stdin.end());
    const tree = new ProcessTree({ sessionIds: [stranger.pid!] });
    expect(tree.pids()).toEqual([]);
    stranger.stdin.write("\n");
    await once(stranger.stdout, "data");
    expect(tree.pids()).toEqual([]);
  });

  test("a program that starts a daemon counts as running until the daemon exits", async () => {
    const { program, printedPids } = await start("sleep 600 & echo $!");
    const pids = await printedPids(1);
    // The shell must be reaped, because only then does the program look for a daemon.
    await expect.poll(() => existsSync(`/proc/${program.pid()}`)).toBe(false);
    expect(program.pids()).toEqual(pids);
    expect(program.exit()).toBeNull();
    process.kill(pids[0]!, "SIGKILL");
    await expect.poll(() => program.exit()).toBe("its background processes ended");
  });
});

test("a restart lets the old process shut down before the new one starts", async () => {
  const { program, texts } = await start(
    "trap 'echo bye; exit' TERM; echo hello; sleep 600 & wait",
  );
  await expect.poll(texts).toEqual(["hello"]);
  await program.restart();
  await expect.poll(texts).toEqual(["hello", "bye", "hello"]);
  expect(program.exit()).toBeNull();
});

test("a failed setup command is reported with its output", async () => {
  const context = createContext();
  expect(await runSetup("true", context)).toBeNull();
  expect(await runSetup("echo no table >&2; exit 4", context)).toEqual({
    message: "The --setup command failed (exit code 4).",
    output: ["no table"],
  });
});

test("a --load command is repeated, and is reported as a problem until it has succeeded once", async () => {
  const flag = `"\${TMPDIR:-/tmp}/drill-load-${process.pid}"`;
  const load = startLoadCommand(`rm ${flag} || { touch ${flag}; exit 7; }`, createContext());
  await expect.poll(() => load.problem()?.message).toContain("failed every time (exit code 7)");
  await expect.poll(() => load.problem()).toBeNull();
});

test("a --load command that succeeds only once gets a note when most of its runs have failed", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-load-"));
  const load = startLoadCommand(`mkdir "${directory}/once"`, createContext());
  const working = startLoadCommand("true", createContext());
  await expect.poll(() => load.note()).toMatch(/failed in \d+ of \d+ runs \(exit code 1\)/);
  expect([load.problem(), working.note()]).toEqual([null, null]);
});

test("a command's environment has the endpoints, nothing of another cluster, and no proxy for loopback", () => {
  const endpoints = ["127.0.0.1:1", "127.0.0.1:2"];
  const removed = [
    OPERATOR_VARIABLE,
    "RAFTARIUM_ENDPOINTS",
    "RAFTARIUM_USER",
    "ETCDCTL_DISCOVERY_SRV",
  ];
  const inherited = {
    ...Object.fromEntries(removed.map((name) => [name, "other"])),
    ETCD_ENDPOINTS: "other",
    HTTPS_PROXY: "p",
    NO_PROXY: "a",
  };
  const env = environmentFor({ endpoints }, inherited);
  expect(env).toMatchObject({
    ETCD_ENDPOINTS: "127.0.0.1:1,127.0.0.1:2",
    ETCDCTL_ENDPOINTS: "127.0.0.1:1,127.0.0.1:2",
    no_proxy: "a,127.0.0.1",
  });
  for (const name of removed) expect(env).not.toHaveProperty(name);
  expect(expandPlaceholders("--a={endpoints} --b={urls}", { endpoints })).toBe(
    "--a=127.0.0.1:1,127.0.0.1:2 --b=http://127.0.0.1:1,http://127.0.0.1:2",
  );
});

test.each([
  ["no-such-program", "on the PATH, found none"],
  ["./no-such-program", "got no such file"],
  [import.meta.dirname, "got a directory"],
  [import.meta.filename, "without execute permission"],
  ["node ./service.mjs", "got a shell command"],
])("the command %s is rejected: %s", (command, message) => {
  expect(() => requireExecutable(command)).toThrow(message);
});

test("a --ready command that never succeeds is reported as a problem", async () => {
  expect(await awaitSuccess("ready", "true", createContext(), 60)).toBeNull();
  expect(await awaitSuccess("ready", "exit 7", createContext(), 0)).toMatchObject({
    message: expect.stringContaining("The --ready command did not succeed"),
  });
});
