/**
 * Checks that the scripts, options and files that the docs mention exist, including those in
 * commands that are never run.
 */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { bundledCommand } from "../processes/bundled-command.ts";
import { commandsOf, documents, root, shellBlocks } from "./markdown.ts";

const run = promisify(execFile);
const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
};

/**
 * The `pnpm` commands in inline code, and the `pnpm` and `raftarium` commands in code blocks that the
 * tests skip.
 */
const mentionedCommands = [
  ...shellBlocks.filter(({ annotations }) => annotations.has("skip")).flatMap(commandsOf),
  ...documents.flatMap(({ text }) =>
    [...text.matchAll(/`(pnpm [^`]+)`/g)].map(([, code = ""]) => code),
  ),
]
  .flatMap((pipeline) => pipeline.split(" | "))
  .map((command) => command.replace(/^npx --yes pnpm@12/, "pnpm"))
  .map((command) => command.replace(/^raftarium /, "pnpm raftarium "))
  // Drop comments, quoted arguments and the command line of another program.
  .map((command) => command.replaceAll(/ +#.*| '[^']*'| -- .*/g, ""))
  .filter((command) => command.startsWith("pnpm ") && !/^pnpm (exec|update) /.test(command));

/** The options that the docs pass to each script or subcommand. */
const optionsByCommand = new Map<string, Set<string>>();
for (const command of mentionedCommands) {
  const tokens = command.split(/\s+/).slice(1);
  const end = tokens.findIndex((token) => !/^[a-z][a-z\d:-]*$/.test(token));
  const key = tokens.slice(0, end === -1 ? undefined : end).join(" ");
  const options = optionsByCommand.get(key) ?? new Set();
  for (const token of tokens)
    if (/^--[a-z]/.test(token)) options.add(token.split("=")[0] as string);
  optionsByCommand.set(key, options);
}

const PATH = String.raw`((?:apps|config|packages|protos|test|tools)/[\w./-]+)`;
const PATH_IN_CODE = new RegExp(`\`${PATH}\``, "g");
const PATH_IN_COMMAND = new RegExp(`(?:^|\`)pnpm [^\`\\n]*? ${PATH}`, "gm");

test("every file that the docs mention exists", () => {
  const missing = documents.flatMap(({ file, text }) =>
    [...text.matchAll(PATH_IN_CODE), ...text.matchAll(PATH_IN_COMMAND)]
      .map(([, path = ""]) => path)
      .filter((path) => !existsSync(join(root, path)))
      .map((path) => `${file}: ${path}`),
  );
  expect(missing).toEqual([]);
});

test("the reference lists every method of the StateMachine interface", () => {
  const ports = readFileSync(join(root, "packages/node/src/ports.ts"), "utf8");
  const [, contract = ""] = /^export interface StateMachine<.*?\{$(.*?)^\}$/ms.exec(ports) ?? [];
  // The type of `raftarium/server` differs from the port in these members.
  const served = contract
    .replace("stateHash?(", "stateHash(")
    .replaceAll(/^( {2}(?:describe|rows))\(/gm, "$1?(");
  const methods = [...served.matchAll(/^ {2}(\w+)(\?)?\(/gm)].map(
    ([, name, optional]) => `\`${name}\`${optional === undefined ? "" : " (optional)"}`,
  );
  const document = readFileSync(join(root, "docs/reference/byte-level-state-machines.md"), "utf8");
  const [, section = ""] = /^## The StateMachine interface$(.*?)^#/ms.exec(document) ?? [];
  const listed = [...section.matchAll(/^- (`\w+`(?: \(optional\))?) /gm)].map(([, name]) => name);
  expect(methods).toContain("`apply`");
  expect(listed).toEqual(methods);
});

test("the docs show commands only in fenced sh blocks, where they are tested", () => {
  const untested = documents.flatMap(({ file, text }) =>
    [...text.matchAll(/^(?: {4}|\$ )(?:pnpm|npx|raftarium|node|curl|etcdctl) .*$/gm)].map(
      ([line]) => `${file}: ${line.trim()}`,
    ),
  );
  expect(untested).toEqual([]);
});

test("no shell block has a comment or `$name:`, which interactive zsh reads differently than bash", () => {
  const found = documents.flatMap(({ file, text }) =>
    // This includes the indented blocks of lists.
    (text.match(/^ *```sh\b[^]*?^ *```$/gm) ?? [])
      .flatMap((block) => block.split("\n"))
      .filter((line) => /(^|\s)#\s|\$\w+:[a-zA-Z]/.test(line))
      .map((line) => `${file}: ${line}`),
  );
  expect(found).toEqual([]);
});

test.each([...optionsByCommand])(
  "pnpm %s exists and its --help lists the options that the docs use",
  async (command, options) => {
    const [script = "", ...tokens] = command.split(" ");
    const [program = "", ...args] = (scripts[script] ?? "").split(" ");
    expect(program, `a script of package.json: ${script}`).not.toBe("");
    if (options.size === 0) return;
    expect(program).toBe("node");
    const entry = script === "raftarium" ? [await bundledCommand()] : args;
    const help = await run(process.execPath, [...entry, ...tokens, "--help"], { cwd: root });
    for (const option of options) expect(help.stdout).toContain(option);
  },
);
