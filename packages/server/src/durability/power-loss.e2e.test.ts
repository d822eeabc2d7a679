/** Tests that real nodes keep what they have acknowledged when only their synced data survives. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkPowerLosses, checkShortTransfers } from "@raftarium/disk/testing";
import { freePorts } from "@raftarium/supervisor";
import { expect, test } from "vitest";
import { COMMAND_SCENARIOS, RESTORE_OF_SEVERAL } from "../testing/command-scenarios.ts";
import { createFollowerScenario, createSingleNodeScenario } from "../testing/node-scenarios.ts";

test("a node keeps its identity, writes and snapshots after a power loss at any moment", async () => {
  expect(await checkPowerLosses(createSingleNodeScenario())).toBeGreaterThan(50);
});

test("a follower keeps its votes, entries and snapshot after a power loss at any moment", async () => {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const directory = mkdtempSync(join(tmpdir(), "raftarium-peers-"));
  const scenario = createFollowerScenario(addresses, directory);
  expect(await checkPowerLosses(scenario)).toBeGreaterThan(50);
});

test("a node loses nothing if each read and write is short", async () => {
  await expect(checkShortTransfers(createSingleNodeScenario())).resolves.toBeUndefined();
});

test.each(COMMAND_SCENARIOS)(
  "a node starts from the result of %s after a power loss",
  async (_, scenario) => {
    expect(await checkPowerLosses(scenario)).toBeGreaterThan(10);
    await checkShortTransfers(scenario);
  },
);

test("an interrupted restore of several nodes leaves none to serve an empty store, and can be repeated", async () => {
  expect(await checkPowerLosses(RESTORE_OF_SEVERAL)).toBeGreaterThan(20);
});
