/**
 * Checks that the scripts, options and files that the docs mention exist, including those in
 * commands that are never run.
 */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { commandsOf, pages, root, shellBlocks } from "./markdown.ts";

const run = promisify(execFile);
const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
};

/** The `pnpm` commands in skipped blocks and in inline code. */
const named = [
  ...shellBlocks.filter(({ marks }) => marks.has("skip")).flatMap(commandsOf),
  ...pages.flatMap(({ text }) =>
    [...text.matchAll(/`(pnpm [^`]+)`/g)].map(([, code = ""]) => code),
  ),
]
  .map((command) => command.replace(/^npx --yes pnpm@12/, "pnpm").replace(/ +#.*/, ""))
  .filter((command) => command.startsWith("pnpm ") && !command.startsWith("pnpm exec "));

/** The options that the docs pass to each script or subcommand. */
const optionsByCommand = new Map<string, Set<string>>();
for (const command of named) {
  const words = command.split(/\s+/).slice(1);
  const end = words.findIndex((word) => !/^[a-z][a-z\d:-]*$/.test(word));
  const key = words.slice(0, end === -1 ? undefined : end).join(" ");
  const options = optionsByCommand.get(key) ?? new Set();
  for (const word of words) if (/^--[a-z]/.test(word)) options.add(word.split("=")[0] as string);
  optionsByCommand.set(key, options);
}

test("every file that the docs mention exists", () => {
  const gone = pages.flatMap(({ file, text }) =>
    [...text.matchAll(/`((?:apps|config|packages|protos|test)\/[\w./-]+)`/g)]
      .map(([, path = ""]) => path)
      .filter((path) => !existsSync(join(root, path)))
      .map((path) => `${file}: ${path}`),
  );
  expect(gone).toEqual([]);
});

test("docs/state-machine.md lists every method of the StateMachine interface", () => {
  const ports = readFileSync(join(root, "packages/node/src/ports.ts"), "utf8");
  const [, contract = ""] = /^export interface StateMachine<.*?\{$(.*?)^\}$/ms.exec(ports) ?? [];
  const methods = [...contract.matchAll(/^ {2}(\w+)(\?)?\(/gm)].map(
    ([, name, optional]) => `\`${name}\`${optional === undefined ? "" : " (optional)"}`,
  );
  const page = readFileSync(join(root, "docs/state-machine.md"), "utf8");
  const rows = [...page.matchAll(/^\| (`\w+`(?: \(optional\))?) +\|/gm)].map(([, name]) => name);
  expect(methods).toContain("`apply`");
  expect(rows).toEqual(methods);
});

test("the docs show commands only in fenced sh blocks, where they are tested", () => {
  const elsewhere = pages.flatMap(({ file, text }) =>
    [...text.matchAll(/^(?: {4}|\$ )(?:pnpm|npx|node|curl|etcdctl) .*$/gm)].map(
      ([line]) => `${file}: ${line.trim()}`,
    ),
  );
  expect(elsewhere).toEqual([]);
});

test.each([...optionsByCommand])(
  "pnpm %s exists and its --help lists the options that the docs use",
  async (command, options) => {
    const [script = "", ...words] = command.split(" ");
    const [program = "", ...args] = (scripts[script] ?? "").split(" ");
    expect(program, `a script of package.json: ${script}`).not.toBe("");
    if (options.size === 0) return;
    expect(program).toBe("node");
    const help = await run(process.execPath, [...args, ...words, "--help"], { cwd: root });
    for (const option of options) expect(help.stdout).toContain(option);
  },
);
