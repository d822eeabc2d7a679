/** Defines the `help` command and the error for an unknown command. */
import type { Command } from "commander";
import { closestMatch } from "leven";

/** Commands of etcdctl that have no equivalent in `raft-client`. */
const ETCDCTL_ONLY_COMMANDS: readonly string[] = ["auth", "user", "role"];

export function reportUnknownCommand(program: Command, name: string): never {
  const commands = program.createHelp().visibleCommands(program);
  const names = commands.map((command) => command.name());
  // Allow an edit distance of at least 2, which is the cost of two transposed letters.
  const suggestion = closestMatch(name, names, {
    maxDistance: Math.max(2, Math.ceil(name.length / 3)),
  });
  const hint = ETCDCTL_ONLY_COMMANDS.includes(name)
    ? `(use etcdctl ${name}, which works with this cluster)`
    : suggestion === undefined
      ? ""
      : `(Did you mean ${suggestion}?)`;
  return program.error(`error: unknown command '${name}'\n${hint}`.trimEnd());
}

/**
 * Adds a `help` command that supports subcommands (`help member add`), unlike commander's built-in
 * one.
 */
export function addHelpCommand(program: Command): void {
  program
    .command("help")
    .description("Show help for a command")
    .argument("[command...]")
    .action((names: readonly string[]) => {
      let command = program;
      for (const name of names) {
        command =
          command.commands.find((each) => each.name() === name) ??
          reportUnknownCommand(command, name);
      }
      command.help();
    });
}
