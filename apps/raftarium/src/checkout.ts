/** The entry point of `pnpm raftarium`, which runs the subcommands from the sources of a checkout. */
import { fileURLToPath } from "node:url";
import { enableCodeCache, VERSION } from "@raftarium/system";
import { selectCommand } from "./dispatch.ts";
import { createSubcommandRunners } from "./programs.ts";

enableCodeCache();

const commandName = "pnpm raftarium";

const runProgram = createSubcommandRunners({
  commandName,
  nodeProgram: fileURLToPath(import.meta.resolve("@raftarium/app-node/main")),
  start: () => import("@raftarium/app-playground/main"),
  attach: () => import("@raftarium/app-playground/attach-main"),
  agent: () => import("@raftarium/app-playground/agent/main"),
  drill: () => import("@raftarium/app-drill/main"),
  see: () => import("@raftarium/app-see/main"),
});

const invocation = selectCommand(process.argv.slice(2), VERSION, commandName);
if (invocation !== null) await runProgram(invocation);
