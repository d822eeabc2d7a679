/**
 * The files beside the data directory NAME, which outlive that directory. They keep a repeated
 * restore of several nodes from repeating an earlier one.
 */
import { basename, dirname, join, resolve } from "node:path";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";

/**
 * `.NAME.last-restore` has the number that the next `--bump-revision` must exceed, and
 * `.NAME.last-cluster-id` has the cluster id of the last `--unsafe-keep-revisions`.
 */
type RestoreFile = "last-restore" | "last-cluster-id";

/** Returns 0 if the file does not exist. */
export function readLastRestore(dataDir: string, file: RestoreFile): number {
  return readNumberFile(locateFile(dataDir, file), "delete that file") ?? 0;
}

export function recordLastRestore(dataDir: string, file: RestoreFile, usedNumber: number): void {
  try {
    writeDurably(locateFile(dataDir, file), `${usedNumber}\n`);
  } catch {
    // The restore has succeeded, and the parent of a mounted volume is often read-only.
  }
}

function locateFile(dataDir: string, file: RestoreFile): string {
  const path = resolve(dataDir);
  return join(dirname(path), `.${basename(path)}.${file}`);
}
