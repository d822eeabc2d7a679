/** The platform-specific data and cache directories of an installed Raftarium. */
import { randomUUID } from "node:crypto";
import { lstatSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const { data, cache } = await findDirectories();

/**
 * The default directory for cluster data: `$XDG_DATA_HOME/raftarium` or `~/.local/share/raftarium`
 * on Linux, `~/Library/Application Support/raftarium` on macOS, and `%LOCALAPPDATA%\raftarium\Data`
 * on Windows.
 */
export const DATA_DIR = data;

/** The cache directory, whose contents can be deleted at any time. */
export const CACHE_DIR = cache;

async function findDirectories(): Promise<{ readonly data: string; readonly cache: string }> {
  try {
    // Import env-paths dynamically, because it looks up the home directory on import and throws if
    // there is none.
    const { default: envPaths } = await import("env-paths");
    return envPaths("raftarium", { suffix: "" });
  } catch {
    const directory = privateTempDir();
    return { data: join(directory, "data"), cache: join(directory, "cache") };
  }
}

/**
 * Returns a fallback directory for a user without a home directory, as in some containers. It must
 * be private to this user, because executables are cached in it.
 */
function privateTempDir(): string {
  const uid = process.getuid?.();
  const directory = join(tmpdir(), `raftarium-${uid}`);
  try {
    mkdirSync(directory, { mode: 0o700 });
  } catch {
    // The directory already exists or cannot be created. Its owner is checked below.
  }
  const isOwnedByUser = lstatSync(directory, { throwIfNoEntry: false })?.uid === uid;
  return isOwnedByUser ? directory : `${directory}-${randomUUID()}`;
}
