/**
 * Gives each test file its own `tmpdir()`, which is removed with its contents after the file's last
 * test.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";

const VARIABLE = process.platform === "win32" ? "TEMP" : "TMPDIR";
const shared = tmpdir();
const own = mkdtempSync(join(shared, "raftarium-test-"));
// Child processes inherit the directory through the environment.
process.env[VARIABLE] = own;

afterAll(() => {
  process.env[VARIABLE] = shared;
  rmSync(own, { recursive: true, force: true, maxRetries: 5 });
});
