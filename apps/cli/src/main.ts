/** The entry point of `raft-client`, the command-line client. */
import { enableCodeCache } from "@raftarium/system";

enableCodeCache();
const [{ processIo }, { main, reportUnexpected }] = await Promise.all([
  import("./io.ts"),
  import("./program.ts"),
]);

const io = processIo();
// Node.js would exit with 1, which tells scripts that nothing was written.
process.on("uncaughtException", (error) => process.exit(reportUnexpected(error, io)));
process.exitCode = await main(process.argv.slice(2), io);
