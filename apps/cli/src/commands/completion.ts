/**
 * Defines `completion SHELL`, which prints a completion script. The script embeds all command and
 * option names, so pressing Tab starts no process.
 */
import { Argument, type Command } from "commander";
import type { CliIo } from "../io.ts";

const SHELLS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

const HELP = `
To enable completion, run one of these commands, or add it to your shell's startup file:
  source <(raft-client completion bash)        (or zsh)
  raft-client completion fish | source
In zsh, run 'autoload -Uz compinit && compinit' first, unless your startup file does.`;

export function addCompletionCommand(program: Command, io: CliIo): void {
  program
    .command("completion")
    .description("Generate a shell completion script")
    .addArgument(new Argument("<shell>", "bash, zsh or fish").choices(Object.keys(SHELLS)))
    .addHelpText("after", HELP)
    .action((shell: Shell) => io.write(completionScript(shell, program)));
}

export type Shell = keyof typeof SHELLS;

/** Returns the completion script for `program` and all its subcommands. */
export function completionScript(shell: Shell, program: Command): string {
  return SHELLS[shell](completionsOf(program), program.name());
}

const functionOf = (name: string): string => `_${name.replaceAll("-", "_")}`;

interface Suggestion {
  readonly word: string;
  readonly description: string;
}

/** The subcommands and options that can follow one command. */
interface Completions {
  /** The command path, such as `member add`. Empty for the program itself. */
  readonly path: string;
  readonly commands: readonly Suggestion[];
  readonly options: readonly Suggestion[];
}

function completionsOf(command: Command, parents: readonly string[] = []): Completions[] {
  const help = command.createHelp();
  const [commands, options] = [help.visibleCommands(command), help.visibleOptions(command)];
  const current = {
    path: parents.join(" "),
    commands: commands.map((each) => ({ word: each.name(), description: each.description() })),
    options: [...options, ...help.visibleGlobalOptions(command)].flatMap(({ long, description }) =>
      typeof long === "string" ? [{ word: long, description }] : [],
    ),
  };
  const inner = command.commands.flatMap((each) => completionsOf(each, [...parents, each.name()]));
  return [current, ...inner];
}

const quoted = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`;

/** Returns shell code that sets the variable `place` to the path of the command being completed. */
function commandPathScript(completions: readonly Completions[], typed: string): string {
  const paths = completions.slice(1).map(({ path }) => quoted(path));
  return `  local place="" word
  for word in ${typed}; do
    case "\${place:+$place }$word" in
      ${paths.join("|")}) place="\${place:+$place }$word" ;;
    esac
  done`;
}

/** Returns the `case` branches that set the subcommands and options for each command path. */
function casesOf(
  completions: readonly Completions[],
  list: (suggestions: readonly Suggestion[]) => string,
): string {
  return completions
    .map(({ path, commands, options }) => {
      return `    ${quoted(path)}) commands=${list(commands)} options=${list(options)} ;;`;
    })
    .join("\n");
}

const bashWords = (suggestions: readonly Suggestion[]): string =>
  quoted(suggestions.map(({ word }) => word).join(" "));

const zshList = (suggestions: readonly Suggestion[]): string =>
  `(${suggestions.map(({ word, description }) => quoted(`${word}:${description}`)).join(" ")})`;

function bashScript(completions: readonly Completions[], name: string): string {
  return `${functionOf(name)}() {
${commandPathScript(completions, '"${COMP_WORDS[@]:1:COMP_CWORD-1}"')}
  local commands="" options="" typed="\${COMP_WORDS[COMP_CWORD]}"
  case "$place" in
${casesOf(completions, bashWords)}
  esac
  case "$typed" in -*) commands="$options" ;; esac
  COMPREPLY=($(compgen -W "$commands" -- "$typed"))
}
complete -o default -F ${functionOf(name)} ${name}
`;
}

function zshScript(completions: readonly Completions[], name: string): string {
  return `#compdef ${name}
${functionOf(name)}() {
${commandPathScript(completions, '"${(@)words[2,CURRENT-1]}"')}
  local -a commands options
  case "$place" in
${casesOf(completions, zshList)}
  esac
  case "$PREFIX" in
    -*) _describe option options ;;
    *) _describe command commands || _files ;;
  esac
}
compdef ${functionOf(name)} ${name}
`;
}

function fishQuoted(text: string): string {
  return `'${text.replaceAll(/['\\]/g, String.raw`\$&`)}'`;
}

function fishScript(completions: readonly Completions[], name: string): string {
  const lines = completions.flatMap(({ path, commands, options }) => {
    const names = commands.map(({ word }) => word).join(" ");
    const isHere = [
      ...path.split(" ").map((word) => `__fish_seen_subcommand_from ${word}`),
      ...(names === "" ? [] : [`not __fish_seen_subcommand_from ${names}`]),
    ];
    const when = path === "" ? "__fish_use_subcommand" : isHere.join("; and ");
    const line = (flags: string, description: string): string =>
      `complete -c ${name} -n ${fishQuoted(when)} ${flags} -d ${fishQuoted(description)}`;
    return [
      ...commands.map(({ word, description }) => line(`-f -a ${word}`, description)),
      ...options.map(({ word, description }) => line(`-l ${word.slice(2)}`, description)),
    ];
  });
  return `${lines.join("\n")}\n`;
}
