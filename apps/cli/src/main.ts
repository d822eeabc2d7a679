/** The entry point of `raft-client`, the command-line client. */
import { enableCodeCache } from "@raftarium/system";

enableCodeCache();
const { runClient } = await import("./run.ts");
await runClient(process.argv.slice(2));
