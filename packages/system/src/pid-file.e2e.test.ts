/** Tests finding the live process that owns a PID file. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readPidFileOwner } from "./pid-file.ts";
import { readProcessWithPs, readProcess, processStartMs } from "./process-table.ts";

test("a PID file is owned by the process that wrote it, not by a later process that reuses the PID", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-owner-"));
  const file = join(directory, "lock");
  expect(await readPidFileOwner(file)).toBeNull();
  writeFileSync(file, String(process.pid));
  expect(await readPidFileOwner(file)).toBe(process.pid);
  const before = new Date(Date.now() - performance.now() - 60_000);
  utimesSync(file, before, before);
  expect(await readPidFileOwner(file)).toBeNull();

  const child = spawn(process.execPath, ["--version"], { stdio: "ignore" });
  await once(child, "exit");
  for (const text of [String(child.pid), "", "0", "-1", "me"]) {
    writeFileSync(file, text);
    expect(await readPidFileOwner(file), text).toBeNull();
  }
});

test("ps and /proc report the same start time for a process", async () => {
  const found = [await readProcess(process.pid), await readProcessWithPs(process.pid)];
  const [one = 0, other = 0] = found.map((info) =>
    info === null ? Number.NaN : processStartMs(info),
  );
  expect(Math.abs(one - other)).toBeLessThan(2_000);
  expect(Math.abs(one - (Date.now() - performance.now()))).toBeLessThan(30_000);
});
