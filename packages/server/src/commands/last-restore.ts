/**
 * The file `.NAME.last-restore` beside the data directory NAME, which outlives that directory. Its
 * number keeps a repeated command with `--bump-revision` from repeating a cluster's revisions.
 */
import { basename, dirname, join, resolve } from "node:path";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";

/** Returns the number that the next restore must exceed, or 0. */
export function readLastRestore(dataDir: string): number {
  return readNumberFile(locateFile(dataDir), "delete that file") ?? 0;
}

export function recordLastRestore(dataDir: string, usedNumber: number): void {
  try {
    writeDurably(locateFile(dataDir), `${usedNumber}\n`);
  } catch {
    // The restore has succeeded, and the parent of a mounted volume is often read-only.
  }
}

function locateFile(dataDir: string): string {
  const path = resolve(dataDir);
  return join(dirname(path), `.${basename(path)}.last-restore`);
}
