/** Reports why `raftarium node` could not start or complete its task. */
import { CommanderError } from "commander";
import { printLine } from "@raftarium/system";
import { EXIT_USAGE } from "@raftarium/system/command-line";
import { ConfigError } from "@raftarium/server/config/load";
import { NotFoundedError } from "@raftarium/server/data-dir/founders";

/** Prints the error, and returns the exit code. */
export async function reportFailure(error: unknown, configFile: string): Promise<number> {
  if (error instanceof CommanderError) return error.exitCode;
  if (error instanceof NotFoundedError) {
    const { describeFounding } = await import("./founding.ts");
    // An agent reports only the last line, which must not advise a bootstrap without its condition.
    printLine(process.stderr, `${error.refusal} ${describeFounding(configFile)}`);
    return 1;
  }
  // The playground shows the stack to a user whose edit prevents the start.
  if (process.argv.includes("--playground"))
    printLine(process.stderr, (error as Error).stack ?? "");
  printLine(process.stderr, (error as Error).message);
  return error instanceof ConfigError ? EXIT_USAGE : 1;
}
