/** `raftarium agent`, with the node's program that is built already. */
import { fileURLToPath } from "node:url";
import { agent } from "@raftarium/app-playground/agent/agent";

await agent(process.argv.slice(2), fileURLToPath(new URL("node.js", import.meta.url)));
