/** Small file systems for tests whose disks are to be full. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

/** Where nobody would notice that a test was skipped. */
const inCI = process.env["CI"] === "true";

function mounted(directory: string, mebibytes: number): string {
  mkdirSync(directory, { recursive: true });
  const options = ["-t", "tmpfs", "-o", `size=${mebibytes}m`, "raftarium-test", directory];
  const { status, stderr, error } = spawnSync("mount", options, { encoding: "utf8" });
  return status === 0 ? "" : (error?.message ?? stderr.trim());
}

/** A file system of its own in `directory`, with so much room. `unmount` ends it. */
export function mount(directory: string, mebibytes: number): void {
  const problem = mounted(directory, mebibytes);
  if (problem !== "") throw new Error(`cannot mount ${directory}: ${problem}`);
}

export function unmount(directory: string): void {
  spawnSync("umount", ["--lazy", directory]);
}

function whatIsMissing(): string {
  if (process.platform !== "linux") return "file systems in memory are Linux's";
  const directory = mkdtempSync(join(tmpdir(), "raftarium-mount-"));
  const problem = mounted(directory, 1);
  if (problem === "") unmount(directory);
  return problem === "" ? "" : `needs to mount a file system, as root: ${problem}`;
}

const missing = whatIsMissing();

/**
 * As `test`. Where nothing can be mounted the test is skipped, and its name says why; in CI it fails.
 */
export function mountTest(name: string, run: () => Promise<void>): void {
  const title = missing === "" ? name : `${name} (${missing})`;
  test.skipIf(missing !== "" && !inCI)(title, async () => {
    if (missing !== "") expect.fail(missing);
    await run();
  });
}
