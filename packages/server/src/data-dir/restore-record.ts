/**
 * The file `restored`, with the index at which a restore began. A restored snapshot is ahead of all
 * state on disk of the old cluster, so a node that opened such state would overwrite it.
 */
import { join } from "node:path";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";

const FILE = "restored";

export function recordRestore(dataDir: string, index: number): void {
  writeDurably(join(dataDir, FILE), `${index}\n`);
}

/** Returns 0 if no restore has written to a state machine's files. */
export function readRestoredIndex(dataDir: string): number {
  return readNumberFile(join(dataDir, FILE), "delete that file") ?? 0;
}

/** @throws Error if the state machine has opened state on disk from before the restore */
export function refuseStateBeforeRestore(dataDir: string, storedIndex: number): void {
  if (storedIndex === 0) return;
  const restoredIndex = readRestoredIndex(dataDir);
  if (storedIndex >= restoredIndex) return;
  throw new Error(
    `cannot start: expected the state on disk that was restored at index ${restoredIndex}, found ` +
      `one at index ${storedIndex}, which may belong to another node; use the files that the ` +
      "restore wrote, or move these aside so that the node rebuilds them",
  );
}
