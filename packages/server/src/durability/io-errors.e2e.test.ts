/** Tests that a real node stops after an `EIO` in any call to the file system, and loses nothing. */
import { checkIoErrors } from "@raftarium/disk/testing";
import { expect, test } from "vitest";
import { COMMAND_SCENARIOS } from "../testing/command-scenarios.ts";
import { createSingleNodeScenario } from "../testing/node-scenarios.ts";

test("a node stops after an EIO, and keeps every acknowledged write through its next start", async () => {
  const calls = await checkIoErrors(createSingleNodeScenario());
  expect(calls).toContainEqual({ name: "fsync", path: "var/lib" });
});

test.each(COMMAND_SCENARIOS)(
  "%s fails after an EIO, and can then be repeated",
  async (_, scenario) => {
    expect(await checkIoErrors(scenario)).toContainEqual({ name: "fsync", path: "new/data" });
  },
);
