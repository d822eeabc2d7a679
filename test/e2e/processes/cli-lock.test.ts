/** Tests the rules of `client lock` in the section "Locks and signals" of docs/reference/commands.md. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasExited, readProcStat, type ProcStat } from "../../../packages/system/src/proc-stat.ts";
import { beforeAll, describe, expect, onTestFinished } from "vitest";
import { runCli } from "../../../apps/cli/src/testing/run.ts";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { bundledCommand } from "./bundled-command.ts";
import { eventually, startChildProcess, stopChildProcess } from "./spawn.ts";
import { startStableCluster } from "./stable-cluster.ts";

const test = testUnless(missingCommand("setsid", "--version"));
const PROGRAM = await bundledCommand();
/** This grandchild of the tool reports SIGTERM, and ends only when the test allows it. */
const WORKER = `trap 'echo >>signaled' TERM
trap '' INT HUP
echo "worker $$"
while [ -e worker.sh ] && [ ! -e finish ]; do sleep 0.05; done`;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
let endpoint: string;

beforeAll(async () => {
  const cluster = await startStableCluster(1);
  endpoint = cluster.addresses[0]!;
  return () => cluster.close();
});

const client = async (...args: string[]) =>
  (await runCli(["--endpoints", endpoint, ...args])).output;
const holderOf = async (name: string) =>
  /\/([\da-f]+)/.exec(await client("get", `${name}/`, "--prefix"))?.[1];
const isRunning = (pid: number) => !hasExited(readProcStat(pid)?.state ?? "X");

/** Starts the tool with the arguments of a shell command line. A concurrent test passes its own hook. */
function start(
  args: string,
  { terminal = false, hasProc = true, before = "", onFinished = onTestFinished } = {},
) {
  const directory = mkdtempSync(join(tmpdir(), "lock-"));
  writeFileSync(join(directory, "worker.sh"), WORKER);
  writeFileSync(
    join(directory, "macos.cjs"),
    'Object.defineProperty(process, "platform", { value: "darwin" });',
  );
  const node = `"${process.execPath}" ${hasProc ? "" : "--require ./macos.cjs"}`;
  const line = `echo "tool $$"; ${before} exec ${node} "${PROGRAM}" client --endpoints ${endpoint} ${args}`;
  const running = terminal
    ? startChildProcess("script", ["-qefc", line, "/dev/null"], directory)
    : startChildProcess("setsid", ["--wait", "sh", "-c", line], directory);
  const finish = () => writeFileSync(join(directory, "finish"), "");
  onFinished(() => {
    finish();
    return stopChildProcess(running);
  });
  const pidOf = async (name: string) =>
    Number(await eventually(name, () => new RegExp(`${name} (\\d+)`).exec(running.output())?.[1]));
  const signaled = join(directory, "signaled");
  const signals = () => (existsSync(signaled) ? readFileSync(signaled).length : 0);
  const findChild = async (description: string, matches: (stat: ProcStat) => boolean) => {
    const pid = await pidOf("tool");
    const children = () => readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ");
    return eventually(
      description,
      () =>
        children()
          .flatMap((child) => readProcStat(Number(child)) ?? [])
          .find(matches)?.pid,
    );
  };
  /** Returns the pid of the tool's child that detects a signal for the whole job. */
  const witness = () => findChild("the witness", ({ name }) => name === "cat");
  /** Waits until the watchdog has set its traps, and so reads its input. */
  const watchdog = () =>
    findChild("the watchdog", ({ pid, sessionId, state }) => pid === sessionId && state === "S");
  return { ...running, witness, watchdog, finish, pidOf, signals };
}

for (const signal of SIGNALS) {
  test(`an elected candidate resigns on ${signal}`, async () => {
    const tool = start(`elect chair-${signal} ann --ttl 600`);
    await expect.poll(() => tool.output()).toContain("leads");
    process.kill(await tool.pidOf("tool"), signal);
    expect([await tool.ended, await holderOf(`chair-${signal}`)]).toEqual([0, undefined]);
  });
}

test("a lost lease signals a child that has left the process group", async () => {
  const tool = start("lock lost --ttl 6 -- sh -c 'setsid sh worker.sh; true'");
  await tool.pidOf("worker");
  await client("lease", "revoke", (await holderOf("lost"))!);
  await expect.poll(tool.signals).toBe(1);
  tool.finish();
  expect(await tool.ended).toBe(2);
  expect(tool.output()).toContain("may have been lost");
});

for (const code of [0, 129])
  test(`the exit code ${code} releases the lock and leaves a background child alone`, async () => {
    const tool = start(`lock normal --ttl 600 -- sh -c 'sh worker.sh & read line; exit ${code}'`);
    const worker = await tool.pidOf("worker");
    const pids = [await tool.pidOf("tool"), await tool.watchdog()];
    tool.child.stdin!.end();
    await expect.poll(() => pids.some(isRunning)).toBe(false);
    expect([isRunning(worker), tool.signals(), await holderOf("normal")]).toEqual([
      true,
      0,
      undefined,
    ]);
  });

for (const [signal, target, command] of [
  ["SIGKILL", "tool", "sh -c 'env -i setsid sh worker.sh; true'"],
  ["SIGQUIT", "tool", "sh worker.sh"],
  ["SIGKILL", "group", "timeout 1h sh worker.sh"],
] as const)
  test(`${signal} for the ${target} kills the processes of ${command}`, async () => {
    const tool = start(`lock ${signal}-${target} -- ${command}`, { before: "ulimit -c 0;" });
    const [pid, worker] = [await tool.pidOf("tool"), await tool.pidOf("worker")];
    process.kill(target === "group" ? -pid : pid, signal);
    await expect.poll(() => isRunning(worker)).toBe(false);
  });

test("a command that outlasts SIGTERM dies with the tool, although the watchdog was signaled too", async () => {
  const tool = start("lock escalated --ttl 600 -- env -i sh -c 'sh worker.sh; true'");
  const [pid, worker] = [await tool.pidOf("tool"), await tool.pidOf("worker")];
  for (const target of [await tool.watchdog(), pid])
    for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.kill(target, signal);
  await expect.poll(tool.signals).toBe(1);
  process.kill(pid, "SIGKILL");
  await expect.poll(() => isRunning(worker)).toBe(false);
});

test("a child that the tool has never seen dies with the tool", async () => {
  const tool = start("lock unseen --ttl 600 -- sh -c 'read line; setsid sh worker.sh &'");
  const [pid] = [await tool.pidOf("tool"), await tool.witness()];
  process.kill(pid, "SIGSTOP");
  tool.child.stdin!.end();
  const worker = await tool.pidOf("worker");
  process.kill(pid, "SIGKILL");
  await expect.poll(() => isRunning(worker)).toBe(false);
});

test("the children of a script that exits on a trapped signal are signaled", async () => {
  const tool = start(
    `lock trapped --ttl 600 -- sh -c 'trap "exit 143" TERM; echo "script $$"; sh worker.sh & wait'`,
  );
  await tool.pidOf("worker");
  process.kill(await tool.pidOf("script"), "SIGTERM");
  await expect.poll(tool.signals).toBe(1);
  tool.finish();
  expect(await tool.ended).toBe(143);
});

test("on a terminal, the command can let its child finish after Ctrl-C", async () => {
  const job = `sh -c 'trap "echo cleaning; wait; exit 5" INT; sh worker.sh & wait'`;
  const tool = start(`lock cleanup --ttl 600 -- ${job}`, { terminal: true });
  await tool.pidOf("worker");
  tool.child.stdin!.write("\x03");
  await expect.poll(() => tool.output()).toContain("cleaning");
  tool.finish();
  expect([await tool.ended, tool.signals()]).toEqual([5, 0]);
});

test("on a terminal, a child can finish after Ctrl-C has ended its wrapper", async () => {
  const job = `sh -c 'echo "wrapper $$"; sh worker.sh & wait'`;
  const tool = start(`lock wrapped --ttl 600 -- ${job}`, { terminal: true });
  const wrapper = await tool.pidOf("wrapper");
  await tool.pidOf("worker");
  tool.child.stdin!.write("\x03");
  await expect.poll(() => existsSync(`/proc/${wrapper}`)).toBe(false);
  expect(await holderOf("wrapped")).toBeDefined();
  tool.finish();
  expect([await tool.ended, tool.signals()]).toEqual([130, 0]);
});

test("SIGSTOP for the tool's process group also suspends the command", async () => {
  const tool = start("lock suspended --ttl 600 -- sh worker.sh");
  const [pid, worker] = [await tool.pidOf("tool"), await tool.pidOf("worker")];
  process.kill(-pid, "SIGSTOP");
  onTestFinished(() => void process.kill(-pid, "SIGCONT"));
  // A shell whose child is stopped between vfork and exec has the state D.
  await expect.poll(() => readProcStat(worker)?.state).toMatch(/[TD]/);
});

test("an orphan of another program in the tool's process group is left alone", async () => {
  const before = `(until [ -e go ] || [ -e finish ]; do sleep 0.05; done; (sh worker.sh &); echo "orphaned 1") &`;
  const tool = start("lock shared --ttl 600 -- sh -c 'touch go; exec sleep 60'", { before });
  await Promise.all([tool.pidOf("worker"), tool.pidOf("orphaned")]);
  const pid = await tool.pidOf("tool");
  process.kill(pid, "SIGTERM");
  await expect.poll(() => !isRunning(pid) || tool.signals() > 0).toBe(true);
  expect(tool.signals()).toBe(0);
});

test("a lost lease signals the command although the witness was killed", async () => {
  const tool = start("lock witness --ttl 6 -- sh worker.sh");
  await tool.pidOf("worker");
  process.kill(await tool.witness(), "SIGTERM");
  await client("lease", "revoke", (await holderOf("witness"))!);
  await expect.poll(tool.signals).toBe(1);
});

// These tests wait for the timers of the tool, which take 2 to 10 s.
describe.concurrent("a command that outlasts a signal", () => {
  test("on a terminal, the command can prompt, and the lease is renewed after Ctrl-C", async ({
    expect,
    onTestFinished: onFinished,
  }) => {
    const job = `sh -c 'read script </dev/tty && { sh $script & wait; }'`;
    const tool = start(`lock prompt --ttl 9 -- ${job}`, { terminal: true, onFinished });
    tool.child.stdin!.write("worker.sh\n");
    await tool.pidOf("worker");
    tool.child.stdin!.write("\x03");
    await expect.poll(tool.signals).toBe(1);
    const lease = (await holderOf("prompt"))!;
    let lowest = Infinity;
    await eventually("a renewal", async () => {
      const { ttl } = JSON.parse(await client("lease", "timetolive", lease, "--output", "json"));
      lowest = Math.min(lowest, ttl);
      return ttl > lowest;
    });
    tool.finish();
    expect([await tool.ended, await holderOf("prompt")]).toEqual([130, undefined]);
  });

  for (const signal of SIGNALS)
    test(`after a repeated ${signal}, the lock is held until the command's child has ended`, async ({
      expect,
      onTestFinished: onFinished,
    }) => {
      const tool = start(`lock ${signal} --ttl 600 -- sh -c 'sh worker.sh; true'`, { onFinished });
      await tool.pidOf("worker");
      process.kill(await tool.pidOf("tool"), signal);
      await expect.poll(tool.signals).toBe(1);
      process.kill(await tool.pidOf("tool"), signal);
      await expect.poll(() => tool.output()).toContain("still running after SIGTERM");
      expect(await holderOf(signal)).toBeDefined();
      tool.finish();
      expect([await tool.ended, tool.signals(), await holderOf(signal)]).toEqual([
        143,
        1,
        undefined,
      ]);
    });

  test("under nested locks, only the inner tool forwards SIGTERM to its command", async ({
    expect,
    onTestFinished: onFinished,
  }) => {
    // A shell merges the signals that arrive during one `sleep`, but `read` returns after each.
    const counter = `trap "echo >>signaled" TERM; echo "worker $$"; until [ -e finish ]; do read line; done`;
    const inner = `"${process.execPath}" "${PROGRAM}" client --endpoints ${endpoint} lock inner`;
    const tool = start(`lock outer --ttl 600 -- ${inner} --ttl 600 -- sh -c '${counter}'`, {
      onFinished,
    });
    await tool.pidOf("worker");
    process.kill(await tool.pidOf("tool"), "SIGTERM");
    await expect.poll(() => tool.output().match(/still running after SIGTERM/g)).toHaveLength(2);
    expect(tool.signals()).toBe(1);
    tool.finish();
    tool.child.stdin!.end();
    await tool.ended;
    expect([await holderOf("outer"), await holderOf("inner")]).toEqual([undefined, undefined]);
  });

  test("SIGTERM for the whole job is forwarded only to a child outside the process group", async ({
    expect,
    onTestFinished: onFinished,
  }) => {
    const job = `env -i sh -c 'sh worker.sh; true' & setsid sh -c 'echo "daemon $$"; exec sleep 60'`;
    const tool = start("lock job --ttl 600 -- sh", { onFinished });
    tool.child.stdin!.end(`${job}\n`);
    const [daemon] = [await tool.pidOf("daemon"), await tool.pidOf("worker"), await tool.witness()];
    process.kill(-(await tool.pidOf("tool")), "SIGTERM");
    await expect.poll(() => tool.output()).toContain("still running after SIGTERM");
    expect([tool.signals(), isRunning(daemon)]).toEqual([1, false]);
    expect(await holderOf("job")).toBeDefined();
  });

  testUnless(missingCommand("setsid", "--version") ?? missingCommand("ps", "--version"))(
    "without /proc, the lock is held until the command's child has ended",
    async ({ expect, onTestFinished: onFinished }) => {
      const tool = start("lock ps --ttl 600 -- sh -c 'setsid sh worker.sh; true'", {
        hasProc: false,
        onFinished,
      });
      await tool.pidOf("worker");
      process.kill(await tool.pidOf("tool"), "SIGTERM");
      await expect.poll(() => tool.output()).toContain("still running after SIGTERM");
      expect([tool.signals(), await holderOf("ps")]).toEqual([1, expect.any(String)]);
    },
  );
});
