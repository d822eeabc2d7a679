/** Generates the command reference from the commander definitions that `--help` also prints. */
import { COMMANDS } from "../../apps/raftarium/src/commands.ts";
import { COMMAND_FACTORIES } from "../../apps/raftarium/src/completion.ts";
import { code, table } from "./markdown.ts";

type Command = ReturnType<typeof COMMAND_FACTORIES.client>;

/**
 * The client subcommands that also exist as top-level commands, and are documented under that name.
 */
const SHORTCUTS: ReadonlySet<string> = new Set(COMMANDS.map(({ name }) => name));

const linkTo = (name: string): string => `[${code(name)}](#raftarium-${name})`;

/** Converts help text to Markdown on one line, with links to pages and code spans for options. */
function prose(text: string): string {
  return text
    .replaceAll(/\s+/g, " ")
    .replaceAll(/[<*]/g, "\\$&")
    .replaceAll(/ ?\(default: (false|\[\])\)/g, "")
    .replaceAll(/\(default: "(.*?)"\)/g, "(default: $1)")
    .replaceAll(
      /'(raftarium [^']+)'|(?<![\w-])(--[a-z][\w-]*|(?:npx|p?npm)\b|[A-Z]+_[A-Z_]+|https?:\/\/[\w.:/]*[\w/])/g,
      (_, command?: string, name?: string) => code(command ?? name ?? ""),
    )
    .replaceAll(/docs\/([\w/-]+\/([\w-]+\.md))/g, "[$2](../$1)");
}

type Row = readonly [term: string, meaning: string];

/** Maps each parameter row that the page already has, as JSON, to the command that lists it. */
type Listed = Map<string, string>;

/** Returns the visible options, except for those that every command has. */
function ownOptions(command: Command) {
  const options = command.createHelp().visibleOptions(command);
  return options.filter(({ long }) => long !== "--help" && long !== "--version");
}

/** Returns a row for each argument and option. */
function parameterRows(command: Command): Row[] {
  const help = command.createHelp();
  return [
    ...help
      .visibleArguments(command)
      // A description such as "node ID" adds nothing to the usage line.
      .filter((argument) => help.argumentDescription(argument).split(" ").length > 2)
      .map((argument): Row => [code(argument.name()), prose(help.argumentDescription(argument))]),
    ...ownOptions(command).map((option): Row => [
      code(option.flags),
      prose(help.optionDescription(option)),
    ]),
  ];
}

/** Replaces two or more rows that an earlier command also has with one row that refers to it. */
function withoutRepeats(rows: readonly Row[], name: string, listed: Listed): Row[] {
  const ownerOf = (row: Row): string => listed.get(JSON.stringify(row)) ?? name;
  const references = [...new Set(rows.map(ownerOf))]
    .map((owner) => ({ owner, shared: rows.filter((row) => ownerOf(row) === owner) }))
    .filter(({ owner, shared }) => owner !== name && shared.length > 1);
  for (const row of rows) listed.set(JSON.stringify(row), ownerOf(row));
  return [
    ...rows.filter((row) => !references.some(({ shared }) => shared.includes(row))),
    ...references.map(({ owner, shared }): Row => [
      shared.map(([term]) => term).join(", "),
      `as for ${owner}`,
    ]),
  ];
}

/** Returns a row for each subcommand, which names its options. Its `--help` describes them. */
function subcommandRows(command: Command, prefix: string): string[][] {
  const name = `${prefix}${command.name()}`;
  if (command.commands.length > 0) {
    return command.commands.flatMap((each) => subcommandRows(each, `${name} `));
  }
  const usage = code(`${name} ${command.usage().replace("[options]", "").trim()}`.trim());
  if (SHORTCUTS.has(name)) return [];
  const options = ownOptions(command).map(({ long, flags }) => code(long ?? flags));
  return [[usage, prose(command.description()), options.join(", ")]];
}

function subcommandSections(command: Command): string[] {
  const groups = new Map<string, string[][]>();
  for (const each of command.createHelp().visibleCommands(command)) {
    const title = each.helpGroup().replace(/:$/, "") || "Subcommands";
    groups.set(title, [...(groups.get(title) ?? []), ...subcommandRows(each, "")]);
  }
  return [...groups].flatMap(([title, rows]) => [
    `### ${title}`,
    table(["command", "meaning", "options"], rows),
  ]);
}

/** Returns the table of the paragraph "Exit codes" in a command's help, if it has one. */
function exitCodeTables(command: Command): string[] {
  let help = "";
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  const [, condition = "", list] = /^Exit codes(.*):\n((?: .*\n?)+)/m.exec(help) ?? [];
  if (list === undefined) return [];
  const rows = [...list.matchAll(/^ +(\d+) +(.*(?:\n {4,}\D.*)*)/gm)].map(
    ([, exitCode = "", meaning = ""]) => [exitCode, prose(meaning)],
  );
  return [table([prose(`exit code${condition}`), "meaning"], rows)];
}

export function commandSections(): string {
  const subcommands = COMMAND_FACTORIES.client().commands;
  const listed: Listed = new Map();
  return COMMANDS.flatMap(({ name }) => {
    // `raftarium completion` has its own definition, which covers all commands.
    const subcommand = subcommands.find((each) => each.name() === name && name !== "completion");
    const command = subcommand ?? COMMAND_FACTORIES[name]();
    const rows = withoutRepeats(parameterRows(command), linkTo(name), listed);
    const description = prose(command.description()).replace(/\.?$/, ".");
    return [
      `## raftarium ${name}`,
      code(`raftarium ${name} ${command.usage()}`),
      subcommand === undefined
        ? description
        : `${description} The options of [\`raftarium client\`](#raftarium-client) also apply.`,
      ...(rows.length === 0 ? [] : [table(["parameter", "meaning"], rows)]),
      ...exitCodeTables(command),
      ...subcommandSections(command),
    ];
  }).join("\n\n");
}
