/** Entry point of `pnpm agent`. */
import { fileURLToPath } from "node:url";
import { enableCodeCache } from "@raftarium/system";

// The node processes inherit the compile cache.
process.env["NODE_COMPILE_CACHE"] = enableCodeCache();
const { agent } = await import("./agent.ts");
await agent(
  process.argv.slice(2),
  fileURLToPath(new URL("../../../node/src/main.ts", import.meta.url)),
);
