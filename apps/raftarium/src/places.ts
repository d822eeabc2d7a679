/** The platform-specific data and cache directories of an installed Raftarium. */
import { randomUUID } from "node:crypto";
import { lstatSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const { data, cache } = await places();

/**
 * The default directory for cluster data: `$XDG_DATA_HOME/raftarium` or `~/.local/share/raftarium`
 * on Linux, `~/Library/Application Support/raftarium` on macOS, and `%LOCALAPPDATA%\raftarium\Data`
 * on Windows.
 */
export const DATA = data;

/** The cache directory, whose contents can be deleted at any time. */
export const CACHE = cache;

async function places(): Promise<{ readonly data: string; readonly cache: string }> {
  try {
    // env-paths looks up the home directory on import, and throws if there is none.
    const { default: envPaths } = await import("env-paths");
    return envPaths("raftarium", { suffix: "" });
  } catch {
    const directory = ownTemporary();
    return { data: join(directory, "data"), cache: join(directory, "cache") };
  }
}

/**
 * Returns a fallback directory for a user without a home directory, as in some containers. It must
 * be private to this user, because executables are cached in it.
 */
function ownTemporary(): string {
  const uid = process.getuid?.();
  const directory = join(tmpdir(), `raftarium-${uid}`);
  try {
    mkdirSync(directory, { mode: 0o700 });
  } catch {
    // The directory already exists or cannot be created. Its owner is checked below.
  }
  const isOurs = lstatSync(directory, { throwIfNoEntry: false })?.uid === uid;
  return isOurs ? directory : `${directory}-${randomUUID()}`;
}
