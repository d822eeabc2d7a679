/**
 * The program with which command-watchdog.ts kills a command. Its argument is the command's marker,
 * and its input lists the known processes as JSON.
 */
import { json } from "node:stream/consumers";
import { CommandProcesses } from "./command-processes.ts";
import type { ListedProcess } from "./process-table.ts";

const marker = process.argv[2] ?? "";
// Every process's environment contains the empty string.
if (marker === "") throw new Error("expected the marker of a command, got none");
const known = (await json(process.stdin)) as readonly ListedProcess[];
new CommandProcesses(marker, { known }).kill();
