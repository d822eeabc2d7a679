/** Decides whether build output is stale by comparing modification times. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** Every build also depends on the lock file, which pins the versions of its dependencies. */
const LOCK_FILE = "pnpm-lock.yaml";
const NOT_SOURCES = new Set(["node_modules", "dist"]);

/**
 * Whether `file` is missing, or older than any of its sources.
 *
 * @param root the repository's root directory.
 * @param sources directories relative to `root`. Tests and build output in them are ignored.
 */
export function isStale(root: string, file: string, sources: readonly string[]): boolean {
  const builtMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  if (builtMs === undefined || statSync(join(root, LOCK_FILE)).mtimeMs > builtMs) return true;
  return sources.some((source) => hasNewer(join(root, source), builtMs));
}

/** Whether a source file in the directory `source` was modified after `timeMs`. */
export function isEditedSince(root: string, source: string, timeMs: number): boolean {
  try {
    return hasNewer(join(root, source), timeMs);
  } catch (error) {
    // Editors and generators delete files while the directory is being read.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

function hasNewer(directory: string, builtMs: number): boolean {
  return readdirSync(directory, { withFileTypes: true }).some((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return !NOT_SOURCES.has(entry.name) && hasNewer(path, builtMs);
    // A hidden file is an editor's swap file or lock.
    return !/^\.|\.test\./u.test(entry.name) && statSync(path).mtimeMs > builtMs;
  });
}
