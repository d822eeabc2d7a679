/**
 * Gives each test file its own `tmpdir()`, which is removed with its contents after the file's last
 * test.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";

const shared = tmpdir();
const own = mkdtempSync(join(shared, "raftarium-test-"));
// Child processes inherit the directory through the environment.
process.env["TMPDIR"] = own;

afterAll(() => {
  process.env["TMPDIR"] = shared;
  rmSync(own, { recursive: true, force: true, maxRetries: 5 });
});
