/** Entry point of `pnpm drill`. Rebuilds the node program and the web UI if they are stale. */
import { fileURLToPath } from "node:url";
import { enableCodeCache } from "@raftarium/system";

const root = fileURLToPath(new URL("../../..", import.meta.url));

// The node processes inherit the compile cache.
process.env["NODE_COMPILE_CACHE"] = enableCodeCache();

// pnpm runs scripts in the repository root, but the user's relative paths refer to the directory in
// which pnpm was called.
const { INIT_CWD: userDirectory, npm_lifecycle_event: script = "" } = process.env;
if (userDirectory !== undefined && ["drill", "raftarium"].includes(script)) {
  process.chdir(userDirectory);
  process.env["PWD"] = userDirectory;
}

const [{ drill }, { checkoutAssets }] = await Promise.all([
  import("./command.ts"),
  import("@raftarium/app-playground/checkout"),
]);
await drill(process.argv.slice(2), {
  commandName: "pnpm drill",
  assets: (report) => checkoutAssets(root)({ dataDir: null, dev: false, report }),
});
