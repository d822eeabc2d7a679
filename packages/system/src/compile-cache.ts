/** Enables the Node.js compile cache to shorten startup. */
// A named import would fail in runtimes that lack the function, even if it is never called.
import module from "node:module";
import { fileURLToPath } from "node:url";

/**
 * Enables the compile cache for this thread, which halves the load time of later imports from the
 * second run on. Nothing is cached if the directory is not writable.
 *
 * @returns the cache directory, which child processes can share through NODE_COMPILE_CACHE.
 */
export function enableCodeCache(): string {
  const directory =
    process.env["NODE_COMPILE_CACHE"] ??
    fileURLToPath(new URL("../../../node_modules/.cache/raftarium", import.meta.url));
  module.enableCompileCache(directory);
  return directory;
}
