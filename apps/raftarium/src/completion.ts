/**
 * Implements `raftarium completion SHELL`, which covers all commands, including the client's
 * subcommands and options.
 */
import { Argument, Command } from "commander";
import { processIo } from "@raftarium/app-cli/io";
import { createProgram } from "@raftarium/app-cli/program";
import { completionScript, type Shell } from "@raftarium/app-cli/commands/completion";
import { createNodeCommand, createRestoreCommand } from "@raftarium/app-node/options";
import { createAgentCommand } from "@raftarium/app-playground/agent/options";
import { createAttachCommand } from "@raftarium/app-playground/attached/options";
import { createStartCommand } from "@raftarium/app-playground/base/options";
import { createDrillCommand } from "@raftarium/app-drill/options";
import { createCommand as createSeeCommand } from "@raftarium/app-see/options";
import { createSimulateCommand } from "@raftarium/app-simulate/options";
import { defineCommand, parseArguments, runCommand } from "@raftarium/system/command-line";
import { COMMANDS, type CommandName } from "./commands.ts";
import { createCertificateCommand } from "./certificate.ts";
import { createImportCommand } from "./import.ts";
import { createInitCommand } from "./init.ts";

const SHELLS: readonly Shell[] = ["bash", "zsh", "fish"];
const EXAMPLES = `
To enable completion, run one of these commands, or add it to your shell's startup file:
  source <(raftarium completion bash)        (or zsh)
  raftarium completion fish | source
In zsh, run 'autoload -Uz compinit && compinit' first, unless your startup file does.`;

export function createCompletionCommand(): Command {
  return defineCommand("raftarium completion")
    .description("Generate a shell completion script.")
    .addArgument(new Argument("<shell>", "the shell").choices(SHELLS))
    .addHelpText("after", EXAMPLES);
}

const createClientCommand = (): Command => createProgram(processIo(), async () => {});

/** Returns a client subcommand as a top-level command, with the client's global options added. */
function clientSubcommand(name: string): Command {
  const subcommand = createClientCommand().commands.find((each) => each.name() === name)!;
  const command = defineCommand(name);
  const globalOptions = subcommand.createHelp().visibleGlobalOptions(subcommand);
  for (const option of [...subcommand.options, ...globalOptions]) command.addOption(option);
  return command;
}

export const COMMAND_FACTORIES: Readonly<Record<CommandName, () => Command>> = {
  start: createStartCommand,
  drill: createDrillCommand,
  attach: createAttachCommand,
  agent: createAgentCommand,
  node: createNodeCommand,
  restore: createRestoreCommand,
  import: createImportCommand,
  init: createInitCommand,
  certificate: createCertificateCommand,
  client: createClientCommand,
  "check-history": () => clientSubcommand("check-history"),
  see: createSeeCommand,
  simulate: createSimulateCommand,
  completion: createCompletionCommand,
};

function createFullProgram(): Command {
  // commander requires `enablePositionalOptions` on the parent of a command that passes options
  // through, as `drill` does.
  const program = new Command("raftarium").helpCommand(false).enablePositionalOptions();
  for (const { name, description } of COMMANDS) {
    program.addCommand(COMMAND_FACTORIES[name]().name(name).description(description));
  }
  return program;
}

export function completion(args: readonly string[]): Promise<number> {
  return runCommand(() => {
    const command = createCompletionCommand();
    parseArguments(command, args);
    process.stdout.write(completionScript(command.args[0] as Shell, createFullProgram()));
    return 0;
  });
}
