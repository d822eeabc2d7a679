/** Each test file has its own `tmpdir()`, which goes with all that is in it after the last test. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";

const shared = tmpdir();
const own = mkdtempSync(join(shared, "raftarium-test-"));
// What a test starts has it, too.
process.env["TMPDIR"] = own;

afterAll(() => {
  process.env["TMPDIR"] = shared;
  rmSync(own, { recursive: true, force: true, maxRetries: 5 });
});
