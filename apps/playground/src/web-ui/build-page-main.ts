/** Renders the page in a process of its own: `build-page.ts` starts it with the root and where to. */
import { renderPage } from "./build-page.ts";

const [root = "", outDir = ""] = process.argv.slice(2);
try {
  await renderPage(root, outDir);
} catch (error) {
  process.stderr.write(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
