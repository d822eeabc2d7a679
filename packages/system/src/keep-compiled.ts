import { enableCompileCache } from "node:module";
import { fileURLToPath } from "node:url";

/**
 * What this thread imports from now on starts in half the time, from the second run on. Where
 * nothing can be written, nothing is kept.
 *
 * @returns the directory, for processes that shall share it (NODE_COMPILE_CACHE).
 */
export function keepCompiled(): string {
  const directory =
    process.env["NODE_COMPILE_CACHE"] ??
    fileURLToPath(new URL("../../../node_modules/.cache/raftarium", import.meta.url));
  enableCompileCache(directory);
  return directory;
}
