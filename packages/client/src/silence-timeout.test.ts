/** Tests when a read leaves a node whose response arrives slowly. */
import { once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { setImmediate } from "node:timers/promises";
import { listenOnLoopback, servePuts } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectNodes } from "./connect.ts";
import { NodeConnection } from "./node-connection.ts";

/** The gRPC frame of a RangeResponse whose count is 7. */
const RESPONSE = Uint8Array.of(0, 0, 0, 0, 2, 0x20, 7);

/** Starts a node whose responses the test sends, and a second one that responds with a count of 0. */
async function startNodes() {
  const server = createServer();
  const fast = await servePuts((_call, done) => done(null, {}));
  const { client, close } = connectNodes([
    `127.0.0.1:${await listenOnLoopback(server)}`,
    fast.address,
  ]);
  const received = vi.spyOn(NodeConnection.prototype, "notifyResponseByteRead");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => {
    close();
    server.close();
    received.mockRestore();
    vi.useRealTimers();
  });
  return async function startRead(timeoutMs = 60_000) {
    const result = client.range({ key: "k" }, { timeoutMs });
    const [stream] = (await once(server, "stream")) as [ServerHttp2Stream];
    stream
      .on("error", () => {})
      .on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    /** Sends the first bytes of the response, one in each second. */
    async function trickle(count: number): Promise<void> {
      for (const byte of RESPONSE.slice(0, count)) {
        vi.advanceTimersByTime(1000);
        received.mockClear();
        stream.write(Uint8Array.of(byte));
        while (received.mock.calls.length === 0 && !stream.closed) await setImmediate();
      }
      if (count === RESPONSE.length) stream.end();
    }
    return { result, trickle };
  };
}

test("a read stays at a node while its response arrives", async () => {
  const { result, trickle } = await (await startNodes())();
  await trickle(RESPONSE.length);
  expect(await result).toMatchObject({ attempts: 1, value: { count: 7n } });
});

test.each([0, 3])("a read leaves a node that is silent for 2 s after %i bytes", async (count) => {
  const { result, trickle } = await (await startNodes())();
  await trickle(count);
  vi.advanceTimersByTime(2000);
  expect(await result).toMatchObject({ attempts: 2, value: { count: 0n } });
});

test("the response to another read does not keep a read at its node", async () => {
  const startRead = await startNodes();
  const [unanswered, other] = [await startRead(), await startRead()];
  await other.trickle(2);
  expect(await unanswered.result).toMatchObject({ attempts: 2, value: { count: 0n } });
});

test("a read ends at its deadline although its response arrives", async () => {
  const { result, trickle } = await (await startNodes())(4500);
  await trickle(4);
  vi.advanceTimersByTime(500);
  expect(await result).toMatchObject({ attempts: 1, code: "deadline exceeded" });
});
