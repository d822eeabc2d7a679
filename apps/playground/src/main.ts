/**
 * Entry point of `pnpm start` and `pnpm dev`, which run a supervised cluster of real processes and
 * serve the web UI for it.
 */
import { fileURLToPath } from "node:url";
import { enableCodeCache } from "@raftarium/system";

const root = fileURLToPath(new URL("../../..", import.meta.url));

// The node processes inherit the compile cache.
process.env["NODE_COMPILE_CACHE"] = enableCodeCache();

const [{ run }, { checkoutAssets }, { addBugOption }] = await Promise.all([
  import("./run.ts"),
  import("./checkout.ts"),
  import("./local/known-bug.ts"),
]);
await run(process.argv.slice(2), checkoutAssets(root), (command) => {
  addBugOption(command);
  // Our tests lengthen the timeouts, so that a slow host causes no election.
  command.addOption(command.createOption("--node-timing <yaml>").hideHelp());
});
