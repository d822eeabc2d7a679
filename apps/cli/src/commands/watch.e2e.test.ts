/** Tests that the commands that watch say why they print nothing, and outlast an outage. */
import { createServer, type ServerHttp2Stream } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Watch } from "@raftarium/protocol/etcd";
import { Status } from "@raftarium/protocol/rpc";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../testing/run.ts";

test.each(["watch", "elect"])("%s prints each cause of a retry once", async (command) => {
  const causes = ["no leader", "stopped", "no leader"];
  const server = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
    const cause = headers[":path"]!.endsWith("/Watch") ? causes.shift() : undefined;
    const status = cause === undefined ? Status.PERMISSION_DENIED : Status.UNAVAILABLE;
    stream.on("error", () => {}).resume();
    stream.respond(
      {
        "content-type": "application/grpc",
        "grpc-status": status,
        "grpc-message": cause ?? "denied",
      },
      { endStream: true },
    );
  });
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const { exitCode, output, stderr } = await runCli(["--endpoints", address, command, "key"]);
  expect([exitCode, output, ...stderr.trim().split("\n")]).toEqual([
    1,
    "",
    `Cannot watch at ${address} (retrying): no leader`,
    `Cannot watch at ${address} (retrying): stopped`,
    expect.stringContaining("denied"),
  ]);
});

test("elect prints the leader after an outage, and watches from the next revision", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  /** Returns a handler whose first response is an error after the call's deadline. */
  const afterOutage = (response: object) =>
    vi
      .fn(() => response)
      .mockImplementationOnce(() => {
        vi.advanceTimersByTime(3_600_000);
        throw new ConnectError("no leader", Code.Unavailable);
      });
  const interrupt = new AbortController();
  let watched: unknown;
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(KV, {
        range: afterOutage({ header: { revision: 7n }, kvs: [{ value: Buffer.from("first") }] }),
      });
      service(Watch, {
        async *watch(requests) {
          for await (const { requestUnion } of requests) {
            watched = requestUnion.value;
            interrupt.abort();
            yield {};
          }
        },
      });
    },
  });
  const server = createServer(handler);
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const { signal } = interrupt;
  expect(await runCli(["--endpoints", address, "elect", "job"], { signal })).toMatchObject({
    output: "first\n",
    stderr: `Cannot watch at ${address} (retrying): no leader\n`,
  });
  expect(watched).toMatchObject({ startRevision: 8n });
});

test("elect prints each leader, whatever its proposal or the length of its term, and outlasts a compaction", async () => {
  /** The proposal of the leader that each revision has elected. */
  const proposals = ["", "a", "a", "", "b", "c"];
  let latest = 1;
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(KV, {
        range({ revision }) {
          const createRevision = revision || BigInt(latest);
          const value = Buffer.from(proposals[Number(createRevision)]!);
          return { header: { revision: BigInt(latest) }, kvs: [{ createRevision, value }] };
        },
      });
      service(Watch, {
        async *watch() {
          latest = 5;
          yield { created: true };
          yield { events: [2n, 3n, 4n].map((modRevision) => ({ kv: { modRevision } })) };
          yield { canceled: true, compactRevision: 6n };
        },
      });
    },
  });
  const server = createServer(handler);
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const interrupt = new AbortController();
  let count = 0;
  const onOutput = (): void => {
    count += 1;
    if (count === 5) interrupt.abort();
  };
  const environment = { signal: interrupt.signal, onOutput };
  expect(await runCli(["--endpoints", address, "elect", "job"], environment)).toMatchObject({
    exitCode: 0,
    output: "a\na\n\nb\nc\n",
  });
});
