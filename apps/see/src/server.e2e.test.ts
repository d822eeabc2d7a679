/** Tests that the server of `see` names a log, and sends it only as fast as its browser reads it. */
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { ServerResponse, get, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { finished } from "node:stream/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { createOutputBuffer } from "./output-buffer.ts";
import { startSeeServer, type LogSource } from "./server.ts";

const MIB = 2 ** 20;

function createFile(log: Buffer): LogSource {
  const file = join(mkdtempSync(join(tmpdir(), "raftarium-see-")), "run.log");
  writeFileSync(file, log);
  return file;
}

async function createPiped(log: Buffer): Promise<LogSource> {
  const buffer = createOutputBuffer(() => {});
  await buffer.write(log);
  buffer.end();
  return buffer;
}

test("the response with a file names it, for the web UI's reports", async () => {
  const file = createFile(Buffer.from("a line\n")) as string;
  const server = await startSeeServer(0, [file], {}, { handle() {}, close: async () => {} });
  onTestFinished(() => server.close());
  const { headers } = await fetch(new URL("/output/0", server.address), { method: "HEAD" });
  expect(headers.get("content-disposition")).toContain(`UTF-8''${encodeURIComponent(file)}`);
});

test.each([
  ["a file", createFile],
  ["piped output", createPiped],
])("%s is not buffered for a client that stops reading", async (_, create) => {
  // The log exceeds the kernel's buffers.
  const source = await create(Buffer.alloc(20 * MIB, "a line\n"));
  const webUi = { handle() {}, close: async () => {} };
  const server = await startSeeServer(0, [source], {}, webUi);
  onTestFinished(() => server.close());
  using writeHead = vi.spyOn(ServerResponse.prototype, "writeHead");
  const open = async () =>
    ((await once(get(new URL("/output/0", server.address)), "response")) as [IncomingMessage])[0];
  const unread = await open();
  // A server without backpressure would finish the earlier response first.
  await finished((await open()).resume());
  expect((writeHead.mock.contexts[0] as ServerResponse).writableLength).toBeLessThan(4 * MIB);
  await finished(unread.resume());
});
