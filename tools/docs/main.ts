/** `pnpm docs:generate`: updates the generated parts of docs/reference from the code. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { defineCommand, parseArguments, runCommand } from "@raftarium/system/command-line";
import { limitsTable, servicesList } from "./api.ts";
import { exitCodeTable, jsonTables, optionSections } from "./commands.ts";
import { configurationTable } from "./configuration.ts";
import { environmentTable } from "./environment.ts";
import { exportSections } from "./libraries.ts";
import { fillPage } from "./markdown.ts";
import { metricsTables } from "./metrics.ts";

const root = join(import.meta.dirname, "../..");

/** Maps each page to its generated parts, by the names in the page's markers. */
async function generateParts(): Promise<Record<string, Record<string, string>>> {
  return {
    "commands.md": {
      "exit codes": exitCodeTable(),
      json: jsonTables(),
      environment: environmentTable(root),
      options: optionSections(),
    },
    "configuration.md": { keys: configurationTable() },
    "api.md": { services: servicesList(), limits: limitsTable() },
    "metrics.md": await metricsTables(),
    "libraries.md": { exports: exportSections(join(root, "apps/raftarium/libraries")) },
  };
}

process.exitCode = await runCommand(async () => {
  const command = defineCommand("pnpm docs:generate")
    .description("Update the generated parts of docs/reference from the code.")
    .option("--check", "write nothing, and exit with 1 if a page is out of date", false);
  const { check } = parseArguments<{ check: boolean }>(command, process.argv.slice(2));
  let exitCode = 0;
  for (const [name, parts] of Object.entries(await generateParts())) {
    const file = `docs/reference/${name}`;
    const page = readFileSync(join(root, file), "utf8");
    const updated = fillPage(file, page, parts);
    if (updated === page) continue;
    if (check) {
      process.stderr.write(
        `${file} is out of date: run pnpm docs:generate and commit the result\n`,
      );
      exitCode = 1;
    } else {
      writeFileSync(join(root, file), updated);
      process.stdout.write(`updated ${file}\n`);
    }
  }
  return exitCode;
});
