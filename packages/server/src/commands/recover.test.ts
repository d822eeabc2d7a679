/** `--recover`, on a directory of its own and with a member that answers or not. */
import { mkdtempSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listen } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test } from "vitest";
import { parseConfig, type NodeConfig } from "../config/load.ts";
import { createLog } from "../base/logger.ts";
import { openData } from "../data-dir/open.ts";
import { identifyProcess } from "../data-dir/process-identity.ts";
import { recover } from "./recover.ts";

const log = createLog("silent", 1);

/** Node 1 of two, with two entries in its log; the other one runs until it is ended. */
async function pair() {
  const other = createServer();
  const port = await listen(other);
  const end = () => new Promise<void>((resolve) => void other.close(() => resolve()));
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-recover-"));
  onTestFinished(end);
  const peers = [
    { id: 1, address: "127.0.0.1:9" },
    { id: 2, address: `127.0.0.1:${port}` },
  ];
  const text = JSON.stringify({ cluster: "demo", id: 1, listen: "127.0.0.1:9", dataDir, peers });
  const { config } = parseConfig(text, "node1.json");
  return { config, end };
}

async function write(config: NodeConfig): Promise<void> {
  const opened = await openData(config, log, null);
  const { storage } = opened;
  identifyProcess(config, storage.recovered);
  const data = new Uint8Array(3);
  const entries = [1, 2].map((index) => ({ index, term: 4, kind: "command", data }) as const);
  const hardState = { term: 5, votedFor: 2, commitIndex: 1 };
  await new Promise<void>((resolve) =>
    storage.persist({ hardState, entries, sync: true }, resolve),
  );
  await opened.close();
}

test("says what there is, and changes nothing until the loss is accepted and nobody else runs", async () => {
  const { config, end } = await pair();
  await expect(recover(config, true, log)).rejects.toThrow("found nothing of an earlier start");
  await write(config);
  const recovered = await recover(config, false, log);
  expect(recovered).toContain("last entry  2, of term 4");
  expect(recovered).toMatch(/node 2 +127\.0\.0\.1:\d+ answers/);
  await expect(recover(config, true, log)).rejects.toThrow("expected no other member to run");
  await end();
  expect(await recover(config, false, log)).toMatch(/node 2 +127\.0\.0\.1:\d+ does not answer/);
  expect(await recover(config, true, log)).toContain(
    "From entry 3 on node 1 is a cluster of its own",
  );
  await expect(recover(config, true, log)).rejects.toThrow("it needs nobody else");
});
