/** Worker thread that runs the tasks that it receives from `runner.ts`. */
import { on } from "node:events";
import { parentPort, workerData } from "node:worker_threads";
import { enableCodeCache } from "@raftarium/system";
import type { SeedSettings } from "./run-seed.ts";
import type { WorkerReply, WorkerTask } from "./runner.ts";

enableCodeCache();
const { createSeedRunner } = await import("./run-seed.ts");

const work = workerData as SeedSettings;
const runSeed = createSeedRunner(work);
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- no browser's window
const reply = (message: WorkerReply): void => parentPort!.postMessage(message);

for await (const [task] of on(parentPort!, "message") as AsyncIterable<[WorkerTask]>) {
  if (task.kind === "exit") break;
  if (task.kind === "run") reply({ kind: "result", result: await runSeed(task.seed) });
  else if (task.kind === "check") {
    const { findModuleProblem } = await import("./state-machine.ts");
    reply({ kind: "result", result: { problem: await findModuleProblem(task.path) } });
  } else {
    const { inspect } = await import("./inspect.ts");
    const result = await inspect(work, task.request, (progress) =>
      reply({ kind: "progress", progress }),
    );
    reply({ kind: "result", result });
  }
}
// End this thread even if a user's module has left a timer running.
process.exit();
