/** Tests finding the process of a connection, in each kind of table that this host has. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { LSOF_TABLES, ProcfsTables, ProcessLookup } from "./process-lookup.ts";

/** Starts a shell whose child connects, and returns both pids and the ports of the connection. */
async function connectFromGrandchild() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const program = `require("node:net").connect(${port}, "127.0.0.1").resume().write(String(process.pid))`;
  const shell = spawn("sh", ["-c", '"$0" -e "$1"; exit', process.execPath, program]);
  const [socket] = (await once(server, "connection")) as [Socket];
  const [pid] = (await once(socket, "data")) as [Buffer];
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  const ports = { client: socket.remotePort!, server: port, isOpen: () => true };
  return { ports, shellPid: shell.pid, pid: Number(String(pid)) };
}

const hasLsof = spawnSync("lsof", ["-v"]).error === undefined;

describe.each([
  ["/proc", new ProcfsTables(), process.platform === "linux"],
  ["lsof", LSOF_TABLES, hasLsof],
])("with %s", (name, tables, isAvailable) => {
  test("the lookup returns the client's own pid, and the pid of the playground's child that started it", async ({
    skip,
  }) => {
    skip(!isAvailable && process.env["CI"] !== "true", `${name} is not available`);
    const { ports, shellPid, pid } = await connectFromGrandchild();
    const find = (playgroundPid: number, client = ports.client) =>
      new ProcessLookup(playgroundPid, tables).find({ ...ports, client });
    expect(await find(-1)).toMatchObject({ pid });
    expect(await find(process.pid)).toMatchObject({ pid, programPid: shellPid });
    expect(await find(pid)).toBeNull();
    expect(await find(-1, 1)).toBeNull();
  });
});
