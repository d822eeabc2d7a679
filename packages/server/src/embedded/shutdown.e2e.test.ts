/** Tests that `stop()` ends, unlocks the data directory and lets the process exit, whatever the clients do. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { createConnection } from "node:net";
import { duplexPair } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { defineStateMachine } from "@raftarium/state-machine";
import { singleNodeOptions } from "../testing/embedded.ts";
import { startNode } from "./index.ts";

/** The state is larger than a flow-control window. */
const stateMachine = defineStateMachine({
  name: "text",
  initial: () => ({ text: "" }),
  apply: (state, length: number) => void (state.text = "x".repeat(length)),
  query: (state) => state.text.length,
});

const EMPTY_MESSAGE = new Uint8Array(5);

/** Starts a node and a backup. Returns the client's socket, and a check that the node stops. */
async function startBackup() {
  const options = { ...singleNodeOptions(), stateMachine };
  const node = await startNode(options);
  await node.propose(1_000_000);
  const url = new URL(`http://${node.address}`);
  const socket = createConnection({
    host: url.hostname,
    port: Number(url.port),
    allowHalfOpen: true,
  });
  // node:http2 would take over the socket, which could then not be paused.
  const [relay, connection] = duplexPair();
  socket
    .on("error", () => undefined)
    .pipe(relay)
    .pipe(socket);
  const session = connect(url, { createConnection: () => connection });
  session.on("error", () => undefined);
  onTestFinished(() => {
    session.destroy();
    socket.destroy();
  });
  const backup = session.request({
    ":method": "POST",
    ":path": "/etcdserverpb.Maintenance/Snapshot",
    "content-type": "application/grpc",
  });
  await once(backup.end(EMPTY_MESSAGE), "data");
  async function expectStopAndRestart() {
    await node.stop();
    await using restarted = await startNode(options);
    expect(await restarted.query(undefined)).toBe(1_000_000);
  }
  return { socket, session, backup, expectStopAndRestart };
}

test("a node stops if the client of a backup has stopped reading", async () => {
  const { socket, expectStopAndRestart } = await startBackup();
  socket.unpipe();
  await expectStopAndRestart();
});

test.each([1, 2, 3, 4])(
  "a node stops %i turns of the event loop after the client of a backup has ended its session with an error",
  async (turns) => {
    const { session, backup, expectStopAndRestart } = await startBackup();
    await once(backup, "close");
    session.goaway(constants.NGHTTP2_INTERNAL_ERROR);
    for (let turn = 0; turn < turns; turn += 1) await setImmediate();
    await expectStopAndRestart();
  },
);

test("no health check, backup, subscription or leader task keeps the process alive after stop()", async () => {
  const program = `
    import { get } from "node:http";
    import { defineStateMachine } from "@raftarium/state-machine";
    import { startCluster } from "./index.ts";
    const stateMachine = defineStateMachine({ name: "empty", initial: () => ({}), apply() {} });
    // A timer with this timeout would outlast the test.
    const timing = { requestTimeoutMs: 600_000, electionTimeoutMinMs: 60_000, electionTimeoutMaxMs: 90_000 };
    const cluster = await startCluster({ nodes: 2, stateMachine, timing });
    const node = await cluster.leader();
    const check = (path) => new Promise((resolve) =>
      get("http://" + node.address + path, { agent: false }, (response) => resolve(response.resume().statusCode))
        .on("error", resolve));
    node.whileLeader(() => new Promise(() => {}));
    const answers = node.subscribe();
    await answers.next();
    console.log(await check("/health"));
    await cluster.crash(3 - node.id);
    const pending = [check("/readyz"), answers.next(), node.propose(1), node.backup(process.argv[1])];
    await Promise.allSettled([...pending, check("/livez").then(() => node.stop())]);
    await cluster.stop();`;
  const args = [
    "--input-type=module",
    "--eval",
    program,
    `${singleNodeOptions().dataDir}/backup.db`,
  ];
  const options = { cwd: import.meta.dirname, timeout: 120_000 };
  expect((await promisify(execFile)(process.execPath, args, options)).stdout).toBe("200\n");
});
