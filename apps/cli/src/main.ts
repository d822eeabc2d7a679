/** The entry point of `raft-client`, the command-line client. */
import { enableCodeCache } from "@raftarium/system";

enableCodeCache();
const [{ processIo }, { main, reportUnexpected }] = await Promise.all([
  import("./io.ts"),
  import("./program.ts"),
]);

const io = processIo();
// By default Node.js exits with 1 on an uncaught exception, which scripts would take to mean that
// nothing was written.
process.on("uncaughtException", (error) => process.exit(reportUnexpected(error, io)));
process.exitCode = await main(process.argv.slice(2), io);
