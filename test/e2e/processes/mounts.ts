/** Mounts small tmpfs file systems for tests that need a full disk. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testUnless } from "../../support/requirements.ts";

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

function findMissingRequirement(): string | undefined {
  if (process.platform !== "linux") return "tmpfs requires Linux";
  const directory = mkdtempSync(join(tmpdir(), "raftarium-mount-"));
  const problem = tryMount(directory, 1);
  if (problem === "") unmount(directory);
  return problem === "" ? undefined : "mounting a file system requires root";
}

/** Defines a test that needs to mount a file system. */
export const mountTest = testUnless(findMissingRequirement());
