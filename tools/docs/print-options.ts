/** Prints all options and exit codes as Markdown, which the website appends to commands.md. */
import { exitCodeTable, optionSections } from "./commands.ts";

process.stdout.write(`\n${optionSections()}\n\n## All exit codes\n\n${exitCodeTable()}\n`);
