/** Maps each `raftarium` command to the module that implements it, which is imported on demand. */
import type { CommandName } from "./commands.ts";
import type { Invocation } from "./dispatch.ts";

/** Runs a command, and may return its exit code. A module that runs when it is imported finds `args` in `process.argv`. */
type Program = (args: readonly string[]) => Promise<unknown>;

/** The parts that differ between the installed package and a source checkout. */
export interface Distribution extends Record<
  "start" | "attach" | "agent" | "drill" | "see",
  Program
> {
  /** The name of the command in instructions that the user can copy. */
  readonly commandName: string;
  /** The path of the program that runs one node. */
  readonly nodeProgram: string;
}

const client: Program = async (args) =>
  (await import("@raftarium/app-cli/run")).runClient(args, "raftarium client");
const completion: Program = async (args) => (await import("./completion.ts")).completion(args);

export function createSubcommandRunners({
  commandName,
  nodeProgram,
  ...playgroundPrograms
}: Distribution): (invocation: Invocation) => Promise<void> {
  const programs: Readonly<Record<CommandName, Program>> = {
    ...playgroundPrograms,
    node: async (args) => (await import("./node.ts")).runNode(nodeProgram, args),
    restore: async (args) => (await import("./restore.ts")).restore(nodeProgram, args),
    init: async (args) => (await import("./init.ts")).init(args, commandName),
    certificate: async (args) => (await import("./certificate.ts")).certificate(args),
    // Shells register completions per executable, so the script covers all of `raftarium`.
    client: (args) => (args[0] === "completion" ? completion(args.slice(1)) : client(args)),
    import: async (args) => (await import("./import.ts")).runImport(args, commandName),
    "check-history": (args) => client(["check-history", ...args]),
    simulate: async (args) =>
      (await import("@raftarium/app-simulate/program")).main(args, `${commandName} simulate`),
    completion,
  };
  return async ({ name, args }) => {
    process.argv.splice(2, Infinity, ...args);
    const result = await programs[name](args);
    if (typeof result === "number") process.exitCode = result;
  };
}
