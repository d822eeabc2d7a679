/** Entry point of `pnpm attach`, which serves the web UI for nodes that are already running. */
import { fileURLToPath } from "node:url";
import { enableCodeCache } from "@raftarium/system";

enableCodeCache();
const root = fileURLToPath(new URL("../../..", import.meta.url));
const [{ runAttached }, { checkoutAssets }] = await Promise.all([
  import("./run.ts"),
  import("./checkout.ts"),
]);
await runAttached(process.argv.slice(2), checkoutAssets(root));
