/**
 * The child process that `build.ts` starts to build the web UI. Its arguments are the repository
 * root and the output directory.
 */
import { renderPage } from "./build.ts";

const [root = "", outDir = ""] = process.argv.slice(2);
try {
  await renderPage(root, outDir);
} catch (error) {
  process.stderr.write(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
