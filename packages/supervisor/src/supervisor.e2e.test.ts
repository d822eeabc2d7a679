/** Tests the supervisor with fake node processes, and the port helpers. */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { once } from "node:events";
import { createServer, connect } from "node:net";
import { getPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { readStderrTail } from "./stderr-tail.ts";
import { freePorts, requireFreePort } from "./ports.ts";
import { createSupervisor, unknownNode, type ProcessView, type Supervisor } from "./supervisor.ts";

const fakeNode = fileURLToPath(import.meta.resolve("./testing/fake-node.ts"));

/** Long enough for a node to exit on its own even on a busy host. */
const TIMEOUT_MS = 20_000;
/** The real `setTimeout`, which keeps working while a test uses fake timers. */
const realSetTimeout = setTimeout;

let directory = "";
let supervisor: Supervisor;
let changes: ProcessView[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-supervisor-"));
  changes = [];
  supervisor = createSupervisor({
    onChange: (view) => changes.push(view),
    stopGraceMsMax: TIMEOUT_MS,
    startMsMax: TIMEOUT_MS,
  });
});

afterEach(async () => {
  vi.useRealTimers();
  await supervisor.close();
});

/**
 * Switches to fake timers, so that the supervisor's timeouts expire only when the test advances
 * them.
 */
function useFakeTimeouts(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
}

function add(nodeId: number, ...flags: string[]): void {
  supervisor.add({
    nodeId,
    address: `127.0.0.1:${7100 + nodeId}`,
    command: process.execPath,
    args: [fakeNode, ...flags],
    logFile: join(directory, `node-${nodeId}.log`),
  });
}

/** Returns the session of a process (field 6 of /proc/PID/stat; see proc(5)). */
function sessionOf(pid: number): string | undefined {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[3];
}

test("a node can run in the supervisor's session at a lower priority, once it listens", async ({
  skip,
}) => {
  skip(process.platform !== "linux", "only Linux shows sessions in /proc");
  await supervisor.close();
  supervisor = createSupervisor({ onChange: () => {}, niceness: 5, sharesSession: true });
  add(1);
  const started = supervisor.start(1);
  expect(getPriority(supervisor.view(1).pid)).toBe(getPriority());
  const { pid } = await started;
  expect(sessionOf(pid)).toBe(sessionOf(process.pid));
  const priorities = readdirSync(`/proc/${pid}/task`).map((id) => getPriority(Number(id)));
  expect(new Set(priorities)).toEqual(new Set([Math.min(19, getPriority() + 5)]));
});

test("a started node goes from starting to running and reports its own incarnation", async () => {
  add(1);
  const view = await supervisor.start(1);
  expect(changes.map((change) => change.health)).toEqual(["starting", "running"]);
  expect(view).toMatchObject({ health: "running", incarnation: 7, cause: "", lastWords: "" });
  expect(isAlive(view.pid)).toBe(true);
});

test("crash kills the node with SIGKILL and records the cause and the stderr tail", async () => {
  add(1);
  const { pid } = await supervisor.start(1);
  await supervisor.crash(1);
  expect(supervisor.view(1)).toMatchObject({
    health: "crashed",
    pid: 0,
    cause: "SIGKILL",
    lastWords: "opening the log",
  });
  expect(isAlive(pid)).toBe(false);
});

test("a paused node is stopped by a signal, and can be resumed, crashed or stopped", async () => {
  add(1);
  const { pid } = await supervisor.start(1);
  supervisor.pause(1);
  expect(supervisor.view(1).health).toBe("paused");
  await until("the process is stopped", () => processState(pid) === "T");
  supervisor.resume(1);
  await until("the process is running", () => processState(pid) !== "T");
  expect(supervisor.view(1).health).toBe("running");

  supervisor.pause(1);
  await supervisor.crash(1);
  expect(supervisor.view(1)).toMatchObject({ health: "crashed", cause: "SIGKILL" });

  await supervisor.start(1);
  supervisor.pause(1);
  await supervisor.stop(1);
  expect(supervisor.view(1)).toMatchObject({ health: "stopped", cause: "exit 0" });
});

test("argsAfter receives the previous incarnation at each start", async () => {
  const [address, logFile] = ["127.0.0.1:7101", join(directory, "node-1.log")];
  const starts: number[] = [];
  const argsAfter = (incarnation: number) => {
    starts.push(incarnation);
    return [];
  };
  const command = process.execPath;
  supervisor.add({ nodeId: 1, address, command, args: [fakeNode], argsAfter, logFile });
  await supervisor.start(1);
  await supervisor.crash(1);
  await supervisor.start(1);
  expect(starts).toEqual([0, 7]);
});

test("on Windows, pause throws for a node that reads no signals from standard input", async () => {
  add(1);
  await supervisor.start(1);
  const { platform } = process;
  try {
    Object.defineProperty(process, "platform", { value: "win32" });
    expect(() => supervisor.pause(1)).toThrow("cannot pause node 1: expected Linux or macOS");
  } finally {
    Object.defineProperty(process, "platform", { value: platform });
  }
  expect(supervisor.view(1).health).toBe("running");
});

test("a node that ignores SIGTERM is killed after the grace period", async () => {
  add(1, "stuck");
  const { pid } = await supervisor.start(1);
  useFakeTimeouts();
  const stopping = supervisor.stop(1);
  const log = join(directory, "node-1.log");
  await until("the node has received SIGTERM", () => readStderrTail(log, 0) === "asked to stop");
  vi.advanceTimersByTime(TIMEOUT_MS - 1);
  expect(isAlive(pid)).toBe(true);
  vi.advanceTimersByTime(1);
  await stopping;
  expect(supervisor.view(1)).toMatchObject({
    health: "stopped",
    cause: "SIGKILL",
    lastWords: "asked to stop",
  });
  expect(isAlive(pid)).toBe(false);
});

test("the supervisor detects that another program has paused or resumed a node", async ({
  skip,
}) => {
  skip(process.platform !== "linux", "only Linux shows process states in /proc");
  add(1);
  const { pid } = await supervisor.start(1);
  process.kill(pid, "SIGSTOP");
  await until("the node is reported as paused", () => supervisor.view(1).health === "paused");
  process.kill(pid, "SIGCONT");
  await until("the node is reported as running", () => supervisor.view(1).health === "running");
  expect(changes.map(({ health }) => health)).toEqual(["starting", "running", "paused", "running"]);
});

test("close stops all nodes, including paused and stuck ones, and reports them as stopped", async () => {
  add(1);
  add(2);
  add(3, "stuck");
  await Promise.all([1, 2, 3].map((nodeId) => supervisor.start(nodeId)));
  supervisor.pause(2);
  const pids = supervisor.views().map(({ pid }) => pid);
  useFakeTimeouts();
  const closing = supervisor.close();
  await until("node 1 has exited on its own", () => supervisor.view(1).health === "stopped");
  vi.advanceTimersByTime(TIMEOUT_MS);
  await closing;
  expect(supervisor.views().map(({ health, cause }) => `${health} ${cause}`)).toEqual([
    "stopped exit 0",
    "stopped SIGKILL",
    "stopped SIGKILL",
  ]);
  expect(pids.some(isAlive)).toBe(false);
});

test("start rejects with the exit code and the stderr tail if the node exits before listening", async () => {
  add(4, "fail");
  await expect(supervisor.start(4)).rejects.toThrow(
    "cannot start node 4: expected it to listen on 127.0.0.1:7104, but it ended (exit 3): " +
      "cannot start: segment 1 is damaged at byte 42",
  );
  expect(supervisor.view(4)).toMatchObject({ health: "crashed", cause: "exit 3", pid: 0 });
});

test("start fails if the node is not listening within startMsMax", async () => {
  const shortTimeout = createSupervisor({ onChange: () => {}, startMsMax: 300 });
  shortTimeout.add({
    nodeId: 1,
    address: "127.0.0.1:7101",
    command: process.execPath,
    args: [fakeNode, "mute"],
    logFile: join(directory, "mute.log"),
  });
  await expect(shortTimeout.start(1)).rejects.toMatchObject({
    code: "start-failed",
    message: expect.stringContaining("timed out after 0.3 s"),
  });
  await shortTimeout.close();
});

test("start rejects with ENOENT if the program does not exist", async () => {
  supervisor.add({
    nodeId: 1,
    address: "127.0.0.1:7101",
    command: join(directory, "no-such-program"),
    args: [],
    logFile: join(directory, "node-1.log"),
  });
  await expect(supervisor.start(1)).rejects.toThrow("it ended (ENOENT)");
});

test("an operation that the node's state does not allow is rejected with an error that names the state", async () => {
  add(1);
  await expect(supervisor.crash(1)).rejects.toThrow(
    "cannot crash node 1: expected it to be starting or running or paused, but it is stopped",
  );
  const { pid } = await supervisor.start(1);
  await expect(supervisor.start(1)).rejects.toThrow(`but it is running (pid ${pid})`);
  expect(() => supervisor.resume(1)).toThrow("expected it to be paused");
  await expect(supervisor.crash(9)).rejects.toMatchObject({ code: "unknown-node" });
});

test("the error for an unknown node id lists the valid ids", () => {
  expect(unknownNode([1, 2, 3, 4, 5], 9)).toBe("expected a node id from 1 to 5, got 9");
  expect(unknownNode([4, 1], 2n)).toBe("expected one of the node ids 1, 4, got 2");
  expect(unknownNode([3], 9)).toBe("expected node id 3, got 9");
});

test("stuck and paused nodes are killed when the supervisor's process gets SIGKILL", async () => {
  const program = fileURLToPath(import.meta.resolve("./testing/supervised.ts"));
  const host = spawn(process.execPath, [program, directory], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const pids = JSON.parse(await firstLine(host)) as number[];
  try {
    expect(pids.map(isAlive)).toEqual([true, true, true]);
    host.kill("SIGKILL");
    await until("all nodes are gone", () => !pids.some(isAlive));
  } finally {
    host.kill("SIGKILL");
    for (const pid of pids.filter(isAlive)) process.kill(pid, "SIGKILL");
  }
});

test("freePorts returns distinct ports, and requireFreePort rejects a port in use with advice", async () => {
  const ports = await freePorts(5);
  expect(new Set(ports).size).toBe(5);
  // The ephemeral port range starts at 32768 on Linux and at 49152 on other systems.
  expect(Math.max(...ports)).toBeLessThan(32_768);
  const server = createServer();
  const taken = await new Promise<number>((resolve) => {
    server.listen(0, "127.0.0.1", () => resolve((server.address() as { port: number }).port));
  });
  await expect(requireFreePort(taken, "node 1", "choose others with --port")).rejects.toThrow(
    `cannot listen on 127.0.0.1:${taken} for node 1: expected a free port, but another program ` +
      "listens there; choose others with --port",
  );
  await new Promise((resolve) => {
    server.close(resolve);
  });
  await requireFreePort(taken, "node 1", "choose others with --port");
});

test("a process claims the block of its free ports, so that no other process chooses them", async () => {
  const ports = [...(await freePorts(5)), ...(await freePorts(5))];
  const blocks = new Set(ports.map((port) => port - (port % 125)));
  expect(blocks.size).toBe(1);
  await expect(requireFreePort([...blocks][0]!, "", "")).rejects.toThrow("another program listens");
});

test("requireFreePort distinguishes an outgoing connection from a listener", async ({ skip }) => {
  skip(process.platform !== "linux", "only Linux lists listeners in /proc");
  const server = createServer();
  const to = await new Promise<number>((resolve) => {
    server.listen(0, "127.0.0.1", () => resolve((server.address() as { port: number }).port));
  });
  const connection = connect({ port: to, host: "127.0.0.1" });
  await once(connection, "connect");
  await expect(requireFreePort(connection.localPort!, "node 1", "try again")).rejects.toThrow(
    "an outgoing connection is temporarily using it; try again",
  );
  connection.destroy();
  server.close();
});

/** Returns true if the process exists and is not a zombie waiting to be reaped. */
function isAlive(pid: number): boolean {
  const state = processState(pid);
  return state !== null && state !== "Z" && state !== "X";
}

/**
 * Returns the state letter from ps(1), such as T (stopped) or Z (zombie), or null if the process
 * does not exist.
 */
function processState(pid: number): string | null {
  try {
    if (process.platform !== "linux") {
      return execFileSync("ps", ["-o", "state=", "-p", String(pid)], { encoding: "utf8" })[0] ?? "";
    }
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    return stat.slice(stat.lastIndexOf(")") + 2, stat.lastIndexOf(")") + 3);
  } catch {
    return null;
  }
}

async function until(description: string, condition: () => boolean): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!condition()) {
    if (performance.now() > deadline)
      throw new Error(`timed out after 20 s waiting until ${description}`);
    await new Promise((resolve) => {
      realSetTimeout(resolve, 10);
    });
  }
}

function firstLine(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = "";
    child.stdout?.on("data", (chunk: Buffer) => {
      text += chunk.toString();
      const end = text.indexOf("\n");
      if (end >= 0) resolve(text.slice(0, end));
    });
    child.once("exit", () => reject(new Error(`the process exited after printing: ${text}`)));
  });
}

test("with a restart delay, only a process that ends without a request is restarted", async () => {
  await supervisor.close();
  supervisor = createSupervisor({ onChange: () => {}, restartDelayMs: 0 });
  for (const nodeId of [1, 2, 3]) add(nodeId);
  await Promise.all([1, 2, 3].map((nodeId) => supervisor.start(nodeId)));
  await Promise.all([supervisor.crash(1), supervisor.stop(2), supervisor.crash(3)]);
  const { pid } = await supervisor.start(3);
  process.kill(pid, "SIGKILL");
  await vi.waitUntil(
    () => supervisor.view(3).pid !== pid && supervisor.view(3).health === "running",
    TIMEOUT_MS,
  );
  expect(supervisor.views().map(({ health }) => health)).toEqual(["crashed", "stopped", "running"]);
});

test("a node that is listening outlasts startMsMax", async () => {
  add(1);
  useFakeTimeouts();
  await supervisor.start(1);
  vi.advanceTimersByTime(3_600_000);
  await supervisor.stop(1);
  expect(supervisor.view(1)).toMatchObject({ health: "stopped", cause: "exit 0" });
});
