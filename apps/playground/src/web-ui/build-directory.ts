/** Chooses a writable directory for build output. */
import { existsSync, mkdtempSync, rmdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";

/**
 * Returns the directory for build output, normally `directory` in the checkout. If `directory` is
 * not writable and `dataDir` is set, returns a directory under `dataDir`, so that the next start
 * can reuse the output.
 */
export function buildDirectory(directory: string, dataDir: string | null): string {
  if (dataDir === null || isWritable(directory)) return directory;
  return join(resolve(dataDir), "built", basename(directory));
}

/** Whether the current user can write to the directory, or can create it. */
function isWritable(directory: string): boolean {
  if (!existsSync(directory)) return isWritable(dirname(directory));
  try {
    rmdirSync(mkdtempSync(join(directory, ".writable-")));
    return true;
  } catch {
    return false;
  }
}
