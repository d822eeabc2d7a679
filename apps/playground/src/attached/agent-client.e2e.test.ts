/** Tests where the agent's client sends its token, and what the HTTP/1.1 clients say about a broken call. */
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import type { ConnectError } from "@connectrpc/connect";
import { outcomeOf } from "@raftarium/client";
import { connectPlayground } from "@raftarium/client/connect";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { START_MS_MAX } from "../agent/options.ts";
import { createAgentClient } from "./agent-client.ts";

const PROTO = { "content-type": "application/proto" };

function serve(listener: RequestListener): Promise<number> {
  const server = createServer(listener);
  onTestFinished(() => void server.close());
  return listenOnLoopback(server);
}

test.each<[string, (response: ServerResponse) => void]>([
  ["a closed connection", ({ socket }) => socket!.end()],
  ["a TCP reset", ({ socket }) => socket!.resetAndDestroy()],
  ["an invalid response", ({ socket }) => socket!.end("not HTTP\r\n\r\n")],
  [
    "a truncated response",
    (response) =>
      response
        .writeHead(200, { ...PROTO, "content-length": 9 })
        .write("\n", () => response.destroy()),
  ],
  ...[500, 502, 503, 504].map((status): [string, (response: ServerResponse) => void] => [
    `HTTP status ${status}`,
    (response) => response.writeHead(status).end(),
  ]),
])(
  "an action of an agent and a write to a playground have unknown outcomes after %s",
  async (_, fail) => {
    let deliveryCount = 0;
    const port = await serve((request, response) => {
      deliveryCount += 1;
      request.resume().on("end", () => fail(response));
    });
    const action = createAgentClient(`http:${port}`, "127.0.0.1:7101", {}).perform("crash", 1);
    expect(await action.catch((error: ConnectError) => outcomeOf(error))).toBe("unknown");
    const { client } = connectPlayground(`http://127.0.0.1:${port}`, { retryMs: 0 });
    expect(await client.put({ key: "k" })).toMatchObject({ outcome: "unknown" });
    expect(deliveryCount).toBe(2);
  },
);

test("the token is sent without TLS only to a loopback address", async ({ skip }) => {
  skip(process.platform === "win32", "Windows does not route 0.0.0.0 to loopback");
  const received: unknown[] = [];
  const port = await serve(({ headers }, response) => {
    received.push(headers.authorization);
    response.writeHead(200, PROTO).end();
  });
  // The second address reaches the same server, but does not count as loopback.
  for (const address of ["127.0.0.1:7101", "0.0.0.0:7101"])
    await createAgentClient(`http:${port}`, address, { agentToken: "secret" }).perform("pause", 1);
  expect(received).toEqual(["Bearer secret", undefined]);
});

test.each([
  ["stop", 59_999, "ok"],
  ["stop", 60_000, "unknown"],
  ["start", START_MS_MAX, "ok"],
  ["start", START_MS_MAX + 60_000, "unknown"],
] as const)("an agent's %s that takes %i ms is %s", async (kind, durationMs, outcome) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const port = await serve((_request, response) => {
    vi.advanceTimersByTime(durationMs);
    response.writeHead(200, PROTO).end();
  });
  const action = createAgentClient(`http:${port}`, "127.0.0.1:7101", {}).perform(kind, 1);
  expect(await action.then(() => "ok", outcomeOf)).toBe(outcome);
});
