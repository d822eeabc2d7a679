/** Tests `--recover` on a real data directory, with a peer that is reachable or not. */
import { mkdtempSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test } from "vitest";
import { parseConfig, type NodeConfig } from "../config/load.ts";
import { createLog } from "../base/logger.ts";
import { openDataDirectory } from "../data-dir/open.ts";
import { identifyProcess } from "../data-dir/process-identity.ts";
import { recover } from "./recover.ts";

const log = createLog("silent", 1);

/**
 * Configures node 1 of a two-node cluster. The peer's port accepts connections until `end` is
 * called.
 */
async function pair() {
  const other = createServer();
  const port = await listenOnLoopback(other);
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
  const opened = await openDataDirectory(config, log, null);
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

test("--recover reports the state, and changes it only if data loss is accepted and no peer is running", async () => {
  const { config, end } = await pair();
  await expect(recover(config, true, log)).rejects.toThrow("found no data from an earlier start");
  await write(config);
  const recovered = await recover(config, false, log);
  expect(recovered).toContain("last entry  2, of term 4");
  expect(recovered).toMatch(/node 2 +127\.0\.0\.1:\d+ is reachable/);
  await expect(recover(config, true, log)).rejects.toThrow(
    "expected no other member to be running",
  );
  await end();
  expect(await recover(config, false, log)).toMatch(/node 2 +127\.0\.0\.1:\d+ is unreachable/);
  expect(await recover(config, true, log)).toContain(
    "Node 1 is a single-node cluster as of entry 3",
  );
  await expect(recover(config, true, log)).rejects.toThrow("it needs no recovery");
});

test.each([
  ["kv", /old session.*open watch.*Fencing tokens.*--bump-revision/s],
  ["./machine.mjs", /old session.*context\.index can repeat/s],
])(
  "--recover with %s warns about reused numbers, before and after the recovery",
  async (stateMachine, warning) => {
    const { config, end } = await pair();
    await write(config);
    await end();
    for (const accepted of [false, true])
      expect(await recover({ ...config, stateMachine }, accepted, log)).toMatch(warning);
  },
);

test.each([
  ["0.0.0.0:9", "127.0.0.1:9"],
  ["0.0.0.0:10", "0.0.0.0:10"],
])("--recover on %s without an own entry reports that it logged %s", async (listen, logged) => {
  const { config, end } = await pair();
  await write(config);
  await end();
  // The dry run records the founders.
  await recover(config, false, log);
  const moved = { ...config, listen, join: true, peers: config.peers.slice(1) };
  expect(await recover(moved, true, log)).toContain(`dial this node at ${logged}.`);
});

test("--recover finds a running member that has moved to its address in peers", async () => {
  const { config, end } = await pair();
  await write(config);
  // The first report records the founders' addresses.
  await recover(config, false, log);
  const moved = await pair();
  await end();
  const { peers } = moved.config;
  await expect(recover({ ...config, peers }, true, log)).rejects.toThrow(
    `found node 2 at ${peers[1]!.address}`,
  );
});
