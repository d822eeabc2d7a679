/** Tests that real nodes start from data directories written by a released version. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished, test } from "vitest";
import { stringify } from "yaml";
import * as content from "../../support/fixtures/format-1/content.ts";
import { nodeProgram } from "./cluster.ts";
import { stopChildProcess, startChildProcess, retryOn, CONNECTION_FAILED } from "./spawn.ts";

const { bytes } = content;

/**
 * Reserves the member addresses that are stored in the fixture. Port 7200 on the first member's IP
 * address acts as a lock between concurrent test runs.
 */
async function reserveAddresses(): Promise<void> {
  await retryOn(
    /EADDRINUSE/,
    "the members' addresses to be free",
    () =>
      new Promise<true>((resolve, reject) => {
        const server = createServer().once("error", reject);
        server.listen(7200, "127.83.12.1", () => {
          onTestFinished(() => void server.close());
          resolve(true);
        });
      }),
  );
}

test("three nodes start from format 1 data directories and keep their keys, compaction and sessions", async ({
  skip,
}) => {
  skip(process.platform === "darwin", "macOS has no loopback address other than 127.0.0.1");
  await reserveAddresses();
  const directory = mkdtempSync(join(tmpdir(), "raftarium-format-1-"));
  const program = await nodeProgram();
  const peers = content.ADDRESSES.map((address, index) => ({ id: index + 1, address }));
  for (const { id, address } of peers) {
    const dataDir = join(directory, `node-${id}`);
    content.copyDataDirectory(id, dataDir);
    const config = join(directory, `node${id}.yaml`);
    const settings = { ...content.SETTINGS, id, listen: address, dataDir, peers };
    writeFileSync(config, stringify(settings));
    const running = startChildProcess(process.execPath, [program, "--config", config]);
    onTestFinished(() => stopChildProcess(running));
  }

  for (const address of content.ADDRESSES) {
    const client = new Client(address, credentials.createInsecure());
    onTestFinished(() => client.close());
    await retryOn(CONNECTION_FAILED, `${address} knows a leader`, async () => {
      const { leader } = await callUnary(client, Maintenance.method.status, {});
      return leader > 0n;
    });
    const range = { key: bytes("key/"), rangeEnd: bytes("key0") };
    const { kvs } = await callUnary(client, KV.method.range, range);
    expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(
      Array.from({ length: content.KEY_COUNT }, (_, number) =>
        Buffer.from(content.valueOf(number)).toString(),
      ),
    );
    const deleted = await callUnary(client, KV.method.range, { key: bytes("deleted") });
    expect(deleted.kvs).toEqual([]);
    const old = { key: bytes("once"), revision: BigInt(content.COMPACTED_REVISION - 1) };
    await expect(callUnary(client, KV.method.range, old)).rejects.toThrow("has been compacted");
    const put = { key: bytes("once"), value: bytes("yes") };
    const metadata = content.sessionHeaders();
    const { header } = await callUnary(client, KV.method.put, put, { metadata });
    expect(header?.revision).toBe(2n);
    await callUnary(client, KV.method.put, { key: bytes("more"), value: bytes(address) });
  }
});
