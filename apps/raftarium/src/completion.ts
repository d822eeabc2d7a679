/**
 * Implements `raftarium completion SHELL`, which covers all commands, including the client's
 * subcommands and options.
 */
import { escapeControlCharacters } from "@raftarium/bytes";
import { Command } from "commander";
import { processIo } from "@raftarium/app-cli/io";
import { createProgram } from "@raftarium/app-cli/program";
import { completionScript, type Shell } from "@raftarium/app-cli/commands/completion";
import { createAgentCommand } from "@raftarium/app-playground/agent/options";
import { createAttachCommand } from "@raftarium/app-playground/attached/options";
import { createCommand } from "@raftarium/app-playground/base/options";
import { createCommand as createSeeCommand } from "@raftarium/app-playground/see/options";
import { COMMANDS } from "./commands.ts";

const SHELLS: readonly string[] = ["bash", "zsh", "fish"] satisfies Shell[];
const EXIT_USAGE = 64;
const HELP = `raftarium completion SHELL: generate a shell completion script

  source <(raftarium completion bash)        (or zsh)
  raftarium completion fish | source
`;

/**
 * The commands defined with commander, whose options can be completed. The other commands have few
 * options.
 */
const COMMAND_FACTORIES: Readonly<Record<string, () => Command>> = {
  start: createCommand,
  attach: createAttachCommand,
  agent: createAgentCommand,
  see: createSeeCommand,
  client: () => createProgram(processIo(), async () => {}),
};

function createFullProgram(): Command {
  const program = new Command("raftarium").helpCommand(false);
  for (const { name, description } of COMMANDS) {
    const command = (COMMAND_FACTORIES[name] ?? (() => new Command()))();
    program.addCommand(command.name(name).description(description));
  }
  return program;
}

const [shell = ""] = process.argv.slice(2);
if (SHELLS.includes(shell)) {
  process.stdout.write(completionScript(shell as Shell, createFullProgram()));
} else if (["--help", "-h"].includes(shell)) {
  process.stdout.write(HELP);
} else {
  process.stderr.write(
    `expected one of ${SHELLS.join(", ")}, got '${escapeControlCharacters(shell)}'\n\n${HELP}`,
  );
  process.exitCode = EXIT_USAGE;
}
