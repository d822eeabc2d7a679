/**
 * The child process that `build.ts` starts to build the web UI. Its arguments are the repository
 * root and the output directory.
 */
import { buildWebUi } from "./build.ts";

const [root = "", outDir = ""] = process.argv.slice(2);
try {
  await buildWebUi(root, outDir);
} catch (error) {
  process.stderr.write(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
