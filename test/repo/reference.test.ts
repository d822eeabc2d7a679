/** Checks that the generated parts of docs/reference match the code. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

test("the generated reference is up to date (if not, run `pnpm docs:generate`)", () => {
  const generator = join(import.meta.dirname, "../../tools/docs/main.ts");
  const { status, stderr } = spawnSync(process.execPath, [generator, "--check"], {
    encoding: "utf8",
  });
  expect(status, stderr).toBe(0);
});
