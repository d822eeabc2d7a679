/** Maps each `raftarium` command to the module that implements it. */
import type { CommandName } from "./commands.ts";

/** Runs a `raft-client` command that is also exposed as a top-level command. */
function clientCommand(name: string): Promise<unknown> {
  process.argv.splice(2, 0, name);
  return import("@raftarium/app-cli/main");
}

/** Each program is imported on demand and reads its arguments from `process.argv`. */
export const PROGRAMS: Readonly<Record<CommandName, () => Promise<unknown>>> = {
  start: () => import("./start.ts"),
  attach: () => import("./attach.ts"),
  agent: () => import("./agent.ts"),
  node: () => import("./node.ts"),
  init: () => import("./init.ts"),
  restore() {
    // The first argument always becomes the snapshot path, even if it is an option, so `restore`
    // never starts a node.
    process.argv.splice(2, 1, `--restore=${process.argv[2] ?? ""}`);
    return import("./node.ts");
  },
  client() {
    if (process.argv[2] !== "completion") return import("@raftarium/app-cli/main");
    // Shells register completions per executable, so the script covers all of `raftarium`.
    process.argv.splice(2, 1);
    return import("./completion.ts");
  },
  import: () => clientCommand("import"),
  "check-history": () => clientCommand("check-history"),
  see: () => import("./see.ts"),
  simulate: () => import("@raftarium/app-simulate/main"),
  completion: () => import("./completion.ts"),
};
