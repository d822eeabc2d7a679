#!/usr/bin/env node
/**
 * The entry point of the installed `raftarium` command, which dispatches to the program of each
 * subcommand.
 */
import { readFileSync } from "node:fs";
import module from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CACHE_DIR } from "./directories.ts";
import { selectCommand } from "./dispatch.ts";
import { createSubcommandRunners } from "./programs.ts";
import { isVersionAtLeast, rerunOnNewerNode } from "./runtime.ts";

/** Child processes inherit this variable and so share the compile cache. */
process.env["NODE_COMPILE_CACHE"] ??= join(CACHE_DIR, "compiled");
// Node.js reads the variable only at its start. A version that is too old lacks this function.
module.enableCompileCache?.(process.env["NODE_COMPILE_CACHE"]);

const { version, engines } = JSON.parse(
  readFileSync(new URL("../package.json", import.meta.url), "utf8"),
) as { readonly version: string; readonly engines: { readonly node: string } };
/** npm only warns about an older Node.js. */
const requiredNodeVersion = engines.node.replace(">=", "");

// Under npx, `raftarium` is not on the user's PATH.
const commandName = process.env["npm_command"] === "exec" ? "npx raftarium" : "raftarium";

const runProgram = createSubcommandRunners({
  commandName,
  nodeProgram: fileURLToPath(new URL("node.js", import.meta.url)),
  start: () => import("./start.ts"),
  attach: () => import("./attach.ts"),
  agent: () => import("./agent.ts"),
  drill: async (args) => (await import("./drill.ts")).runDrill(args, commandName),
  see: () => import("./see.ts"),
});

const invocation = selectCommand(process.argv.slice(2), version, commandName);
if (invocation !== null) {
  if (isVersionAtLeast(requiredNodeVersion)) await runProgram(invocation);
  else rerunOnNewerNode(requiredNodeVersion);
}
