/** Tests which endpoint `snapshot save` uses, and when it warns or fails. */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Server, status as Status } from "@grpc/grpc-js";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { Maintenance } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "../testing/run.ts";
import { statusError, unimplementedHandlers } from "../testing/serve.ts";

function startNode(state: "healthy" | "leaderless" | "removed"): Promise<string> {
  const server = new Server();
  addService(server, Maintenance, {
    ...unimplementedHandlers(Maintenance),
    status: (_call, done) => done(null, { leader: state === "leaderless" ? 0n : 1n }),
    snapshot(call) {
      if (state === "removed" && call.metadata.get("raftarium-allow-excluded")[0] !== "true")
        throw statusError(Status.UNAVAILABLE, "removed", "failed");
      const data = Buffer.alloc(2000);
      call.write({ blob: Buffer.concat([data, createHash("sha256").update(data).digest()]) });
      call.end();
    },
  });
  onTestFinished(() => server.forceShutdown());
  return bindGrpcServer(server);
}

test.each([
  ["skips a removed node", "removed", [], 1, /^$/],
  ["uses a removed node with --allow-excluded", "removed", ["--allow-excluded"], 0, /may lack/],
  ["warns about a member without a leader", "leaderless", [], 0, /may lack/],
] as const)("snapshot save %s", async (_, state, flags, usedIndex, warning) => {
  const endpoints = [await startNode(state), await startNode("healthy")];
  const file = join(mkdtempSync(join(tmpdir(), "raftarium-snapshot-")), "backup.db");
  const saved = await runCli(["--endpoints", endpoints.join(), "snapshot", "save", file, ...flags]);
  expect(saved.exitCode).toBe(0);
  expect(saved.output).toContain(`of ${endpoints[usedIndex]} in`);
  expect(saved.stderr).toMatch(warning);
});

test("snapshot save fails and leaves no file if its last write is short", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  const client = [process.execPath, join(import.meta.dirname, "../main.ts")];
  const args = ["--endpoints", await startNode("healthy"), "snapshot", "save", "backup.db"];
  // The limit is one block of 512 or 1,024 bytes, depending on the shell.
  const limited = ["-c", 'ulimit -f 1 && exec "$@"', "sh", ...client, ...args];
  await expect(promisify(execFile)("sh", limited, { cwd })).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining("EFBIG"),
  });
  expect(readdirSync(cwd)).toEqual([]);
});
