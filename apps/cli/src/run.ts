/** Runs the command-line client in this process, and sets its exit code. */
import { processIo } from "./io.ts";
import { main, reportUnexpectedError } from "./program.ts";

/** @param name the command as the user types it, if that is not `raft-client`. */
export async function runClient(args: readonly string[], name?: string): Promise<void> {
  const io = processIo();
  // By default Node.js exits with 1 on an uncaught exception, which scripts would take to mean that
  // nothing was written.
  process.on("uncaughtException", (error) => process.exit(reportUnexpectedError(error, io)));
  process.exitCode = await main(args, io, name);
}
