/** Prints the options of all commands as Markdown, which the website appends to commands.md. */
import { optionSections } from "./commands.ts";

process.stdout.write(`\n${optionSections()}\n`);
