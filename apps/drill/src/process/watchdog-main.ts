/**
 * The drill's watchdog process, which kills the user's commands and their descendants if the drill
 * dies. It speaks the protocol of the supervisor's watchdog, but each pid is the root of a tree.
 *
 * Its arguments are the drill's marker and start time (see `ProcessTree`).
 */
import { createInterface } from "node:readline";
import { ProcessTree } from "@raftarium/system/process-tree";

const [marker, startTicks] = process.argv.slice(2);
if (marker === undefined || marker === "") throw new Error("expected a marker, got none");
const rootPids = new Set<number>();

function handleLine(line: string): void {
  const pid = Number(line.slice(1));
  if (!Number.isSafeInteger(pid) || pid <= 1) return;
  if (line.startsWith("+")) rootPids.add(pid);
  else rootPids.delete(pid);
}

function killAll(): never {
  new ProcessTree([...rootPids], marker!, Number(startTicks)).force("SIGKILL");
  process.exit(0);
}

createInterface({ input: process.stdin }).on("line", handleLine).on("close", killAll);
process.stdin.on("error", killAll);

// Ignore termination signals, so that the watchdog survives until the drill has ended.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const) {
  process.on(signal, () => {});
}
