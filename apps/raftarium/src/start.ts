/**
 * Runs `raftarium start`, the playground, with the prebuilt web UI and the bundled node program.
 */
import { run } from "@raftarium/app-playground/run";
import { createPackagedAssets } from "./assets.ts";

let isKept = false;
const directory = await run(process.argv.slice(2), (options) => {
  isKept = options.dataDir !== null;
  return createPackagedAssets(options);
});
const end = isKept ? "" : " until the next start; use --data-dir DIR to keep them";
process.stdout.write(`The nodes' data and logs are in ${directory}${end}\n`);
