/** Worker thread that claims and runs seeds until none remain. */
import { parentPort, workerData } from "node:worker_threads";
import { enableCodeCache } from "@raftarium/system";
import type { SharedState } from "./runner.ts";

enableCodeCache();
const { createSeedRunner } = await import("./run-seed.ts");

const { work, next } = workerData as SharedState;
const runSeed = createSeedRunner(work);
for (;;) {
  const offset = Atomics.add(next, 0, 1);
  if (offset >= work.seedCount) break;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- no browser's window
  parentPort?.postMessage(await runSeed(offset));
}
// End this thread even if a user's module has left a timer running.
process.exit();
