/**
 * The child process that `build.ts` starts to build the web UI. Its arguments are the repository
 * root, the output directory and, if there is one, the copy of the sources.
 */
import { runVite } from "./build.ts";

const [root = "", outDir = "", copy = null] = process.argv.slice(2);
try {
  await runVite(root, outDir, copy);
} catch (error) {
  process.stderr.write(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
