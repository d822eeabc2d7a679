/** The platform-specific data and cache directories of an installed Raftarium. */
import { randomUUID } from "node:crypto";
import { lstatSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { isAbsolute, join } from "node:path";

// Import env-paths dynamically, because it looks up the home directory on import and throws if there
// is none.
const paths = await import("env-paths").then(
  ({ default: envPaths }) => envPaths("raftarium", { suffix: "" }),
  () => null,
);

/**
 * The default directory for cluster data: `$XDG_DATA_HOME/raftarium` or `~/.local/share/raftarium`
 * on Linux, `~/Library/Application Support/raftarium` on macOS, and `%LOCALAPPDATA%\raftarium\Data`
 * on Windows.
 */
export const DATA_DIR = findDirectory("data");

/** The cache directory, whose contents can be deleted at any time. */
export const CACHE_DIR = findDirectory("cache");

function findDirectory(kind: "data" | "cache"): string {
  // An empty HOME gives relative paths, with which the working directory would select executables.
  return paths !== null && isAbsolute(paths[kind]) ? paths[kind] : join(privateTempDir(), kind);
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
