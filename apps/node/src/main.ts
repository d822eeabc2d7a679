/** The entry point of `raftarium node` and `raft-node`: parses the arguments, and chooses a mode. */
import { ignoreOutputErrors, printLine } from "@raftarium/system";
import { exitOnSignalsDuringStartup } from "@raftarium/server/runtime/shutdown";
import { CommanderError } from "commander";
import { EXIT_USAGE } from "@raftarium/system/command-line";
import { ConfigError } from "@raftarium/server/config/load";
import { NotFoundedError } from "@raftarium/server/data-dir/founders";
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

/** Prints the error, and returns the exit code. */
async function reportFailure(error: unknown, configFile: string): Promise<number> {
  if (error instanceof CommanderError) return error.exitCode;
  if (error instanceof NotFoundedError) {
    const { describeFounding } = await import("./founding.ts");
    // An agent reports only the last line, which must not advise a bootstrap without its condition.
    printLine(process.stderr, `${error.refusal} ${describeFounding(configFile)}`);
    return 1;
  }
  // The playground shows the stack to a user whose edit prevents the start.
  if (process.argv.includes("--playground"))
    printLine(process.stderr, (error as Error).stack ?? "");
  printLine(process.stderr, (error as Error).message);
  return error instanceof ConfigError ? EXIT_USAGE : 1;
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
