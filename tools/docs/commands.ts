/** Generates the command reference from the commander definitions that `--help` also prints. */
import {
  JSON_COMMANDS,
  JSON_DEFAULT,
  JSON_FAILURE,
  JSON_TYPES,
  type JsonForms,
} from "../../apps/cli/src/json-fields.ts";
import { COMMANDS, type CommandName } from "../../apps/raftarium/src/commands.ts";
import { COMMAND_FACTORIES } from "../../apps/raftarium/src/completion.ts";
import { code, table } from "./markdown.ts";

type Command = ReturnType<typeof COMMAND_FACTORIES.client>;

/**
 * The client subcommands that also exist as top-level commands, and are documented under that name.
 */
const SHORTCUTS: ReadonlySet<string> = new Set(COMMANDS.map(({ name }) => name));

const CLIENT_COMMANDS = COMMAND_FACTORIES.client().commands;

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

/**
 * Returns a row for each subcommand, and one below it for each of its options.
 *
 * @param described maps each option's text to the first subcommand that has it, to which later ones refer
 */
function subcommandRows(
  command: Command,
  prefix: string,
  described: Map<string, string>,
): string[][] {
  const name = `${prefix}${command.name()}`;
  if (command.commands.length > 0) {
    return command.commands.flatMap((each) => subcommandRows(each, `${name} `, described));
  }
  const usage = code(`${name} ${command.usage().replace("[options]", "").trim()}`.trim());
  if (SHORTCUTS.has(name)) return [];
  const help = command.createHelp();
  return [
    [usage, "", prose(command.description())],
    ...ownOptions(command).map((each) => {
      const meaning = prose(help.optionDescription(each));
      const first = described.getOrInsert(`${each.flags} ${meaning}`, name);
      return ["", code(each.flags), first === name ? meaning : `as for ${code(first)}`];
    }),
  ];
}

function subcommandSections(command: Command): string[] {
  const groups = new Map<string, string[][]>();
  const described = new Map<string, string>();
  for (const each of command.createHelp().visibleCommands(command)) {
    const title = each.helpGroup().replace(/:$/, "") || "Subcommands";
    groups.getOrInsert(title, []).push(...subcommandRows(each, "", described));
  }
  return [...groups].flatMap(([title, rows]) => [
    `### ${title}`,
    table(["command", "option", "meaning"], rows),
  ]);
}

/** Returns the definition of a command. That of a shortcut has `client` as its parent. */
function definitionOf(name: CommandName): Command {
  // `raftarium completion` has its own definition, which covers all commands.
  const shortcut = CLIENT_COMMANDS.find((each) => each.name() === name && name !== "completion");
  return shortcut ?? COMMAND_FACTORIES[name]();
}

/** Returns a table of the paragraphs "Exit codes" in the commands' help. */
export function exitCodeTable(): string {
  const rows = COMMANDS.flatMap(({ name }) => {
    let help = "";
    definitionOf(name)
      .configureOutput({ writeOut: (text) => (help += text) })
      .outputHelp();
    const [, condition = "", list = ""] = /^Exit codes(.*):\n((?: .*\n?)+)/m.exec(help) ?? [];
    return [...list.matchAll(/^ +(\d+) +(.*(?:\n {4,}\D.*)*)/gm)].map(
      ([, exitCode = "", meaning = ""], index) => [
        index === 0 ? code(name) + prose(condition) : "",
        exitCode,
        prose(meaning),
      ],
    );
  });
  return table(["command", "code", "meaning"], rows);
}

const formatForms = (forms: JsonForms): string => forms.map((form) => code(form)).join(" or ");

/** Returns the tables of the client's JSON fields. Commands with the same fields share a row. */
export function jsonTables(): string {
  const groups = Map.groupBy(Object.keys(JSON_COMMANDS), (name) =>
    formatForms(JSON_COMMANDS[name]!),
  );
  const commands = [...groups].map(([fields, names]) => [
    names.map((name) => code(name)).join(", "),
    fields,
  ]);
  const others = [
    ["the others", formatForms(JSON_DEFAULT)],
    ["a failure", formatForms(JSON_FAILURE)],
  ];
  const types = Object.entries(JSON_TYPES).map(([name, forms]) => [code(name), formatForms(forms)]);
  return `${table(["command", "fields"], [...commands, ...others])}\n\n${table(["type", "fields"], types)}`;
}

/** An option that is identical in both commands is described only under the second. */
const SHARES_OPTIONS_WITH: Partial<Record<CommandName, CommandName>> = {
  attach: "start",
  restore: "node",
};

function listBorrowedOptions(from: CommandName | undefined, terms: readonly string[]): string[] {
  if (terms.length === 0) return [];
  return [`These options of [\`${from}\`](#raftarium-${from}) also apply: ${terms.join(", ")}.`];
}

function parameterBlocks(name: CommandName): string[] {
  const other = SHARES_OPTIONS_WITH[name];
  const otherRows = new Map(other === undefined ? [] : parameterRows(definitionOf(other)));
  const command = definitionOf(name);
  const rows = parameterRows(command);
  const shared = rows.filter(([term, meaning]) => otherRows.get(term) === meaning);
  const own = rows.filter((row) => !shared.includes(row));
  const sharedTerms = shared.map(([term]) => term);
  const globalOptions = command.createHelp().visibleGlobalOptions(command);
  const globalTerms = globalOptions.map(({ flags }) => code(flags));
  return [
    ...(own.length === 0 ? [] : [table(["parameter", "meaning"], own)]),
    ...listBorrowedOptions(other, sharedTerms),
    ...listBorrowedOptions("client", globalTerms),
  ];
}

/** Returns a section with the options of each command. */
export function optionSections(): string {
  return COMMANDS.flatMap(({ name }) => {
    const command = definitionOf(name);
    const description = prose(command.description()).replace(/\.?$/, ".");
    return [
      `## raftarium ${name}`,
      code(`raftarium ${name} ${command.usage()}`),
      description,
      ...parameterBlocks(name),
      ...subcommandSections(command),
    ];
  }).join("\n\n");
}
