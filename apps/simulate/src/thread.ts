/** Worker thread that claims and runs seeds until none remain. */
import { parentPort, workerData } from "node:worker_threads";
import { enableCodeCache } from "@raftarium/system";
import type { SharedState } from "./runner.ts";

enableCodeCache();
const { runSeed } = await import("./run-seed.ts");

const { work, next } = workerData as SharedState;
for (;;) {
  const offset = Atomics.add(next, 0, 1);
  if (offset >= work.seedCount) break;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- no browser's window
  parentPort?.postMessage(runSeed(work, offset));
}
