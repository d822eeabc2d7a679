/** The program behind each command. */
import type { CommandName } from "./commands.ts";

/** One of the client's commands, under a name of its own. */
function clientCommand(name: string): Promise<unknown> {
  process.argv.splice(2, 0, name);
  return import("@raftarium/app-cli/main");
}

/** Each is read only when it is wanted, and finds its words in `process.argv`. */
export const PROGRAMS: Readonly<Record<CommandName, () => Promise<unknown>>> = {
  start: () => import("./start.ts"),
  attach: () => import("./attach.ts"),
  agent: () => import("./agent.ts"),
  node: () => import("./node.ts"),
  init: () => import("./init.ts"),
  restore() {
    // Even an option in its place is taken as the snapshot, not to start a node.
    process.argv.splice(2, 1, `--restore=${process.argv[2] ?? ""}`);
    return import("./node.ts");
  },
  client() {
    if (process.argv[2] !== "completion") return import("@raftarium/app-cli/main");
    // Shells complete one word's arguments, and that word is `raftarium`.
    process.argv.splice(2, 1);
    return import("./completion.ts");
  },
  import: () => clientCommand("import"),
  "check-history": () => clientCommand("check-history"),
  see: () => import("./see.ts"),
  simulate: () => import("@raftarium/app-simulate/main"),
  completion: () => import("./completion.ts"),
};
