/** Runs `raftarium agent` with the bundled node program. */
import { fileURLToPath } from "node:url";
import { agent } from "@raftarium/app-playground/agent/agent";

await agent(process.argv.slice(2), fileURLToPath(new URL("node.js", import.meta.url)));
