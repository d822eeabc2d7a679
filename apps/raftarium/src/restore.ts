/** Implements `raftarium restore`, which runs the node program with `--restore`. */
import { restoreAsNodeArguments } from "@raftarium/app-node/options";
import { runCommand } from "@raftarium/system/command-line";
import { runNode } from "./node.ts";

export function restore(nodeProgram: string, args: readonly string[]): Promise<number> {
  return runCommand(async () => {
    await runNode(nodeProgram, restoreAsNodeArguments(args));
    return 0;
  });
}
