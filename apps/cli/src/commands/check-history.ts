/** Defines the `check-history` command and its help text. */
import { refuseDash } from "@raftarium/system/command-line";
import type { Command } from "commander";
import type { CheckHistoryOptions } from "../check-history.ts";
import type { RunCommand } from "../context.ts";

export function addCheckCommand(program: Command, run: RunCommand): void {
  program
    .command("check-history")
    .description("Check whether a client history is linearizable")
    .argument("<file>", "history file with one JSON operation per line, or - for standard input")
    .option("--html <path>", "write an HTML report that shows the history and any violation")
    .addHelpText("after", CHECK_HELP)
    .action((file: string, options: CheckHistoryOptions) =>
      run(async (context) => {
        refuseDash(program, options.html);
        // Load the checker lazily, so that other commands start faster.
        const { checkHistory } = await import("../check-history.ts");
        return checkHistory(context, file, options);
      }),
    );
}

const CHECK_HELP = `
The file has one operation per line:
  {"client":1,"op":"put","key":"x","value":"1","call":10,"return":20,"outcome":"ok"}
  {"client":2,"op":"get","key":"x","value":null,"call":11,"return":12,"outcome":"ok"}
  {"client":2,"op":"delete","key":"x","call":13,"outcome":"unknown"}
  {"client":3,"op":"cas","key":"x","expected":"1","value":"2","swapped":false,
   "call":14,"return":15,"outcome":"ok"}
Times are in nanoseconds, from a single clock. "outcome" is ok, fail (no effect) or unknown.
Only an unknown outcome may lack "return".
A line may also describe a fault, which the report shows as a band ("until" defaults to the end):
  {"fault":"cut off","nodes":[1,2],"from":10,"until":20}

Jepsen histories are also accepted: history.edn, history.txt, or events as JSON lines.

Here, --timeout limits the search, and a number without a unit is in seconds.

Example:
  raft-client check-history history.jsonl --html history.html

Exit codes:
  0   Ok: the history is linearizable
  1   Illegal: the history is not linearizable
  2   Unknown: the search reached its limit, the history is incomplete, or no read completed
  64  invalid input`;
