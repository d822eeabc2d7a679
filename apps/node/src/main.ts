/** The entry point of `raftarium node` and `raft-node`: parses the arguments, and chooses a mode. */
import { ignoreOutputErrors } from "@raftarium/system";
import { exitOnSignalsDuringStartup } from "@raftarium/server/runtime/shutdown";
import { reportFailure } from "./failure.ts";
import { checkNode, foundNode, foundNodes, recoverNode, startNode } from "./modes.ts";
import { parseNodeOptions, type NodeOptions } from "./options.ts";

/** Starts the task that the arguments ask for instead of running a node, or returns null. */
function startTask(args: NodeOptions): Promise<void> | null {
  if (typeof args.bootstrap === "object") return foundNodes(args.bootstrap);
  if (args.check) return checkNode(args);
  if (args.recover) return recoverNode(args);
  if (args.bootstrap || args.restore !== undefined) return foundNode(args);
  return null;
}

ignoreOutputErrors();
exitOnSignalsDuringStartup();
let configFile = "";
try {
  const args = parseNodeOptions(process.argv.slice(2));
  configFile = args.config;
  const task = startTask(args);
  await (task ?? startNode(args));
  if (task !== null) process.exit(0);
} catch (error) {
  process.exit(await reportFailure(error, configFile));
}
