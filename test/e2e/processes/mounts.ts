/** Mounts small tmpfs file systems for tests that need a full disk. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

/** True in CI, where a skipped test would go unnoticed. */
const inCI = process.env["CI"] === "true";

function tryMount(directory: string, mebibytes: number): string {
  mkdirSync(directory, { recursive: true });
  const options = ["-t", "tmpfs", "-o", `size=${mebibytes}m`, "raftarium-test", directory];
  const { status, stderr, error } = spawnSync("mount", options, { encoding: "utf8" });
  return status === 0 ? "" : (error?.message ?? stderr.trim());
}

/** Mounts a tmpfs of the given size at `directory`. Release it with `unmount`. */
export function mount(directory: string, mebibytes: number): void {
  const problem = tryMount(directory, mebibytes);
  if (problem !== "") throw new Error(`cannot mount ${directory}: ${problem}`);
}

export function unmount(directory: string): void {
  spawnSync("umount", ["--lazy", directory]);
}

function findMissingRequirement(): string {
  if (process.platform !== "linux") return "tmpfs requires Linux";
  const directory = mkdtempSync(join(tmpdir(), "raftarium-mount-"));
  const problem = tryMount(directory, 1);
  if (problem === "") unmount(directory);
  return problem === "" ? "" : `requires root to mount a file system: ${problem}`;
}

const missing = findMissingRequirement();

/**
 * Defines a test that needs to mount a file system. If mounting is not possible, the test fails in
 * CI and is otherwise skipped, with the reason in its title.
 */
export function mountTest(name: string, run: () => Promise<void>): void {
  const title = missing === "" ? name : `${name} (${missing})`;
  test.skipIf(missing !== "" && !inCI)(title, async () => {
    if (missing !== "") expect.fail(missing);
    await run();
  });
}
