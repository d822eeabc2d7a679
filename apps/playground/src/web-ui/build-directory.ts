/** Where what we build goes, and who may write there. */
import { existsSync, mkdtempSync, rmdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";

/**
 * `directory`, which is in the checkout; but if this user may not write there, a place among the
 * data, which is kept for the next start. Without `dataDir` there is no such place.
 */
export function buildDirectory(directory: string, dataDir: string | null): string {
  if (dataDir === null || isWritable(directory)) return directory;
  return join(resolve(dataDir), "built", basename(directory));
}

/** Whether this user may write in a directory, or make it. */
function isWritable(directory: string): boolean {
  if (!existsSync(directory)) return isWritable(dirname(directory));
  try {
    rmdirSync(mkdtempSync(join(directory, ".writable-")));
    return true;
  } catch {
    return false;
  }
}
