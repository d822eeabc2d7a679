/** Tests how the playground checks the module given with `--state-machine`. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { UsageError } from "@raftarium/system/command-line";
import { loadCustomMachine } from "./state-machine.ts";

test.each([
  [null, "found no such file"],
  ['throw new Error("no database");', "got an error: no database"],
  ["export default 7;", "to export a function by default, got number"],
  ["export default () => ({ apply() {} });", "it lacks query, snapshot"],
])("the module %j is a usage error: %s", async (source, message) => {
  const file = join(mkdtempSync(join(tmpdir(), "machine-")), "machine.mjs");
  if (source !== null) writeFileSync(file, source);
  const loading = loadCustomMachine(file);
  await expect(loading).rejects.toThrow(UsageError);
  await expect(loading).rejects.toThrow(message);
});
