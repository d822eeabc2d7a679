/** Tests `raft-client --recording FILE`. */
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { mkdtempSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { EXIT_CODE } from "./exit-code.ts";
import { runCli } from "./testing/run.ts";

const directory = mkdtempSync(join(tmpdir(), "raftarium-cli-"));
const server = createServer((request, response) => {
  if (request.headers.authorization !== undefined) response.writeHead(403).end("wrong token");
  else if (request.url === "/recording.jsonl.gz") response.end(Buffer.from([0x1f, 0x8b, 7]));
  else response.writeHead(404).end("nothing here");
});
let url = "";
beforeAll(async () => {
  url = `http://127.0.0.1:${await listenOnLoopback(server)}`;
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
});

test("--recording saves the playground's recording byte for byte", async () => {
  const file = join(directory, "talk.jsonl.gz");
  const { exitCode, output } = await runCli(["--playground", url, "--recording", file]);
  expect([exitCode, output]).toEqual([EXIT_CODE.ok, expect.stringContaining(`${file} saved`)]);
  expect([...readFileSync(file)]).toEqual([0x1f, 0x8b, 7]);
});

test("a recording is private, also if it replaces a readable file", async () => {
  const [fresh, replaced] = [join(directory, "fresh.gz"), join(directory, "replaced.gz")];
  writeFileSync(replaced, "old", { mode: 0o644 });
  for (const file of [fresh, replaced]) {
    await runCli(["--playground", url, "--recording", file]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  }
});

test("--recording follows a redirect to another origin without the token", async () => {
  const front = createServer((request, response) => {
    response.writeHead(308, { location: `${url}${request.url}` }).end();
  });
  const address = `http://127.0.0.1:${await listenOnLoopback(front)}/?token=secret`;
  onTestFinished(() => void front.close());
  const file = join(directory, "redirected.jsonl.gz");
  await runCli(["--playground", address, "--recording", file]);
  expect([...readFileSync(file)]).toEqual([0x1f, 0x8b, 7]);
});

test("--recording exits with 1 and the cause if the file is unwritable or the playground is down", async () => {
  const file = join(directory, "no/such/place");
  const unwritable = await runCli(["--playground", url, "--recording", file]);
  expect(unwritable.exitCode).toBe(EXIT_CODE.failed);
  expect(unwritable.stderr).toMatch(/cannot save the recording of http.* to .*ENOENT/);
  server.close();
  server.closeAllConnections();
  const unreachable = await runCli(["--playground", url, "--recording", file]);
  expect(unreachable.exitCode).toBe(EXIT_CODE.failed);
  expect(unreachable.stderr).toContain("ECONNREFUSED");
});
