/**
 * Selects the subcommand of `raftarium`, and handles the top-level `help` and `--version`. Each
 * subcommand parses its own arguments. This file must run on a Node.js that is too old for the rest.
 */
import { CLIENT_COMMANDS, intendedCommandOf } from "@raftarium/app-cli/command-names";
import { escapeControlCharacters } from "@raftarium/bytes";
import { maskSecrets, suggestCommand } from "@raftarium/system/suggestion";
import { closestMatch } from "leven";
import { COMMANDS, helpText, type CommandName } from "./commands.ts";

/** The exit code for an invalid command line (`EX_USAGE` in sysexits.h). */
const EXIT_USAGE = 64;

const HELP_WORDS: readonly string[] = ["help", "--help", "-h"];
const VERSION_WORDS: readonly string[] = ["--version", "-v", "-V"];

export interface Invocation {
  readonly name: CommandName;
  readonly args: readonly string[];
}

/** Returns the subcommand to run, or null after printing the help, the version or a usage error. */
export function selectCommand(
  argv: readonly string[],
  version: string,
  commandName: string = "raftarium",
): Invocation | null {
  const isHelp = HELP_WORDS.includes(argv[0] ?? "");
  const words = argv.slice(isHelp ? 1 : 0);
  const [first = "start", ...others] = words;
  if (VERSION_WORDS.includes(first)) return print(process.stdout, `${version}\n`);
  if (isHelp && (words.length === 0 || HELP_WORDS.includes(first))) {
    return print(process.stdout, helpText());
  }
  const help = isHelp ? ["--help"] : [];
  const isClientOption = /^--(?:endpoints|action)(?:=|$)/.test(first);
  if (first.startsWith("-") && !isClientOption) return { name: "start", args: [...words, ...help] };
  const names = COMMANDS.map((each) => each.name);
  const name = names.find((each) => each === first);
  if (name !== undefined) return { name, args: [...others, ...help] };

  process.exitCode = EXIT_USAGE;
  const error = `expected a command, got '${escapeControlCharacters(maskSecrets(first, words))}'.`;
  const intended = intendedCommandOf(words) ?? first;
  if (isClientOption || CLIENT_COMMANDS.includes(intended)) {
    const advice = suggestCommand(commandName, ["client", intended, ...others, ...help]);
    return print(process.stderr, `${error}\n${advice}\n`);
  }
  const suggestion = closestMatch(first, names, { maxDistance: 3 });
  const hint = suggestion === undefined ? "" : ` Did you mean ${suggestion}?`;
  return print(process.stderr, `${error}${hint}\n\n${helpText()}`);
}

function print(stream: NodeJS.WriteStream, text: string): null {
  // The reader of a pipe may already have exited.
  stream.on("error", () => {}).write(text);
  return null;
}
