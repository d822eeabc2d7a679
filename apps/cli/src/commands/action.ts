/**
 * Defines the flags that replace a command: `--action add --key K --value V` (the same as `put K
 * V`) and `--recording FILE`.
 */
import type { Command } from "commander";
import { saveRecording } from "../save-recording.ts";
import type { RunCommand } from "../context.ts";
import { parseChoice } from "../text.ts";
import { reportUnknownCommand } from "./help.ts";

const ACTIONS = ["add", "get", "delete"] as const;

interface ActionOptions {
  readonly action?: (typeof ACTIONS)[number];
  readonly key?: string;
  readonly value?: string;
  readonly recording?: string;
}

/**
 * Must be called after all commands are added, because a command inherits `allowExcessArguments`
 * when it is created.
 */
export function addActionOption(program: Command, run: RunCommand): void {
  const runSubcommand = async (name: string, ...args: readonly string[]): Promise<void> => {
    const command = program.commands.find((each) => each.name() === name);
    await command?.parseAsync(["--", ...args], { from: "user" });
  };
  program
    .option(
      "--action <action>",
      `instead of a command, apply an action to the key given by --key: ${ACTIONS.join(", ")}`,
      parseChoice(ACTIONS),
    )
    .option("--value <value>", "value to put with --action add")
    .option("--recording <file>", "instead of a command, save the playground's recording to a file")
    .allowExcessArguments()
    .action(async () => {
      const [unknown] = program.args;
      if (unknown !== undefined) reportUnknownCommand(program, unknown);
      const { action, key, value, recording } = program.opts<ActionOptions>();
      if (recording !== undefined) {
        return run((context) => saveRecording(context, recording));
      }
      if (action === undefined) {
        program.error("error: expected a command or --action, got neither");
      }
      if (key === undefined) program.error(`error: --action ${action} needs --key`);
      if (action !== "add") return runSubcommand(action === "get" ? "get" : "del", key);
      if (value === undefined) program.error("error: --action add needs --value");
      return runSubcommand("put", key, value);
    });
}
