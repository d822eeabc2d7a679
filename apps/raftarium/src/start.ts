/**
 * Runs `raftarium start`, the playground, with the prebuilt web UI and the bundled node program.
 */
import { fileURLToPath } from "node:url";
import { staticWebUi } from "@raftarium/app-playground/web-ui/page";
import { run } from "@raftarium/app-playground/run";
import { DATA_DIR } from "./directories.ts";

const built = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

let isKept = false;
const directory = await run(process.argv.slice(2), ({ dataDir }) => {
  isKept = dataDir !== null;
  return {
    freshDir: DATA_DIR,
    nodeProgram: async () => built("node.js"),
    page: async () => staticWebUi(built("page")),
  };
});
const end = isKept ? "" : " until the next start; use --data-dir DIR to keep them";
process.stdout.write(`The nodes' data and logs are in ${directory}${end}\n`);
