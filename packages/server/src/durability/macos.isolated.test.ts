/** Tests the write path of macOS, where only an fsync flushes the drive's cache and O_DSYNC does not. */
import { expect, test, vi } from "vitest";

// The disk chooses its write path when its module is loaded.
vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
const { checkPowerLosses, checkShortTransfers } = await import("@raftarium/disk/testing");
const { createSingleNodeScenario } = await import("../testing/node-scenarios.ts");

test("a node on macOS keeps its identity, writes and snapshots after a power loss", async () => {
  expect(await checkPowerLosses(createSingleNodeScenario())).toBeGreaterThan(50);
  await checkShortTransfers(createSingleNodeScenario());
});
