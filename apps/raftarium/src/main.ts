#!/usr/bin/env node
/**
 * The entry point of the installed `raftarium` command, which dispatches to the program of each
 * subcommand.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { escapeControlCharacters } from "@raftarium/bytes";
import { closestMatch } from "leven";
import { COMMANDS, helpText } from "./commands.ts";
import { CACHE_DIR } from "./directories.ts";
import { PROGRAMS } from "./programs.ts";
import { isNewEnough, runOnNewer } from "./runtime.ts";

/** The exit code for an invalid command line (`EX_USAGE` in sysexits.h). */
const EXIT_USAGE = 64;

/** Child processes inherit this variable and so share the compile cache. */
process.env["NODE_COMPILE_CACHE"] ??= join(CACHE_DIR, "compiled");

const { version, engines } = JSON.parse(
  readFileSync(new URL("../package.json", import.meta.url), "utf8"),
) as { readonly version: string; readonly engines: { readonly node: string } };
/**
 * The minimum Node.js version. npm only warns about an older one, which would later fail with a
 * confusing error.
 */
const nodeVersionMin = engines.node.replace(">=", "");

const [first = "start", ...others] = process.argv.slice(2);
const isHelp = ["help", "--help", "-h"].includes(first);

if (["--version", "-v", "-V"].includes(first)) {
  process.stdout.write(`${version}\n`);
} else if (isHelp && others[0] === undefined) {
  process.stdout.write(helpText());
} else if (isHelp) {
  await run(others[0] ?? "", [...others.slice(1), "--help"]);
} else if (first.startsWith("-")) {
  await run("start", process.argv.slice(2));
} else {
  await run(first, others);
}

async function run(name: string, args: readonly string[]): Promise<void> {
  const command = COMMANDS.find((each) => each.name === name);
  if (command === undefined) {
    const names = COMMANDS.map((each) => each.name);
    const suggestion = closestMatch(name, names, { maxDistance: 3 });
    const hint = suggestion === undefined ? "" : ` Did you mean ${suggestion}?`;
    process.stderr.write(
      `expected a command, got '${escapeControlCharacters(name)}'.${hint}\n\n${helpText()}`,
    );
    process.exitCode = EXIT_USAGE;
    return;
  }
  if (!isNewEnough(nodeVersionMin)) return runOnNewer(nodeVersionMin);
  process.argv.splice(2, Infinity, ...args);
  await PROGRAMS[command.name]();
}
