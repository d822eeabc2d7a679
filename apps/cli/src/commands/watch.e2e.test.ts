/** Tests that the commands that watch say why they print nothing. */
import { createServer } from "node:http2";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Status } from "@raftarium/protocol/rpc";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "../testing/run.ts";

test.each(["watch", "elect"])("%s prints each cause of a retry once", async (command) => {
  const causes = ["no leader", "stopped", "no leader"];
  const server = createServer().on("stream", (stream, headers) => {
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
