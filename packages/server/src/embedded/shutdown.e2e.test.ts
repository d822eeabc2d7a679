/** Tests that `stop()` ends and unlocks the data directory, whatever the clients do. */
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { createConnection } from "node:net";
import { duplexPair } from "node:stream";
import { setImmediate } from "node:timers/promises";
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
