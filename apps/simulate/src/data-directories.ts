/** Gives each replica of a byte-level state machine a temporary data directory. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CreateContext } from "@raftarium/state-machine";

const directories: string[] = [];

/** The directory is created on first use, because most machines have no files. */
export function createReplicaContext(id: number): CreateContext {
  let directory: string | undefined;
  return {
    id,
    get dataDir() {
      if (directory === undefined) {
        directory = mkdtempSync(join(tmpdir(), "replica-"));
        directories.push(directory);
      }
      return directory;
    },
  };
}

/** Removes the directories of all replicas so far, so that a long campaign does not fill the disk. */
export function removeDataDirectories(): void {
  for (const directory of directories.splice(0)) {
    try {
      rmSync(directory, { recursive: true, force: true });
    } catch {
      // Windows keeps an open file. It is removed with the thread's temporary directory.
    }
  }
}
