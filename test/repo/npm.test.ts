/** Checks what a newcomer sees who uses npm instead of pnpm. */
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

test.each(["dev", "start", "test"])("`npm run %s` names the pnpm command to use", (script) => {
  const cwd = join(tmpdir(), script);
  for (const file of ["package.json", "tools/require-workspace.mjs"]) cpSync(file, join(cwd, file));
  const command = `npm run --no-update-notifier ${script}`;
  const { status, stderr } = spawnSync(command, { cwd, shell: true, encoding: "utf8" });
  expect(status).toBe(1);
  expect(stderr).toContain(`npx --yes pnpm@12 ${script}\n`);
  expect(stderr).not.toMatch(/^ +at /m);
});

test("the root manifest uses no protocol of pnpm, because npm installs it from a git URL", () => {
  expect(readFileSync("package.json", "utf8")).not.toMatch(/"(catalog|workspace):/);
});
