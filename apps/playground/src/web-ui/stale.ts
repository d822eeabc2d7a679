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
  return sources.some((source) => isEditedSince(root, source, builtMs));
}

/** Whether a source file in the directory `source` was modified after `timeMs`. */
export function isEditedSince(root: string, source: string, timeMs: number): boolean {
  return sourceFiles(join(root, source)).some(({ modifiedMs }) => modifiedMs > timeMs);
}

/** Lists the files below a directory, without tests and build output. */
export function sourceFiles(directory: string): { path: string; modifiedMs: number }[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) return NOT_SOURCES.has(entry.name) ? [] : sourceFiles(path);
      // A hidden file is an editor's swap file or lock.
      if (/^\.|\.test\./u.test(entry.name)) return [];
      return { path, modifiedMs: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 };
    });
  } catch (error) {
    // Editors and generators delete files while the directory is being read.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
