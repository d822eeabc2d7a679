/** Checks the working tree against the records in test/release/records. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

test("every released type, member, command, flag, configuration key and URL parameter still exists (if not, restore it or add an alias)", () => {
  const check = join(import.meta.dirname, "../../tools/release/check.ts");
  const { status, stderr } = spawnSync(process.execPath, [check], { encoding: "utf8" });
  expect(status, stderr).toBe(0);
});
