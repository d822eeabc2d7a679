/** Worker thread that runs the tasks that it receives from a `SimulationThread`. */
import { on } from "node:events";
import { parentPort, workerData } from "node:worker_threads";
import { enableCodeCache } from "@raftarium/system";
import { removeDataDirectories } from "./data-directories.ts";
import type { SeedSettings } from "./run-seed.ts";
import type { WorkerReply, WorkerTask } from "./simulation-thread.ts";

enableCodeCache();

const work = workerData as SeedSettings;
let runSeed: ((seed: number) => Promise<unknown>) | undefined;
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- no browser's window
const reply = (message: WorkerReply): void => parentPort!.postMessage(message);
const onProgress = (progress: string | null): void => reply({ kind: "progress", progress });

/** Imports only the code that the task needs, because a sequence's thread is replaced often. */
async function perform(task: Exclude<WorkerTask, { kind: "exit" }>): Promise<unknown> {
  if (task.kind === "run") {
    runSeed ??= (await import("./run-seed.ts")).createSeedRunner(work);
    return runSeed(task.seed);
  }
  if (task.kind === "check") {
    const { findModuleProblem } = await import("./state-machine.ts");
    return { problem: await findModuleProblem(task.path) };
  }
  if (task.kind === "inspect") {
    const { inspect } = await import("./inspect.ts");
    return inspect(work, task.request, (progress) =>
      onProgress(progress && `run ${progress.runCount}, ${progress.faults} faults`),
    );
  }
  const { performSequenceTask } = await import("./sequence/tasks.ts");
  return performSequenceTask(work, task, onProgress);
}

for await (const [task] of on(parentPort!, "message") as AsyncIterable<[WorkerTask]>) {
  if (task.kind === "exit") break;
  reply({ kind: "result", result: await perform(task) });
  removeDataDirectories();
}
// End this thread even if a user's module has left a timer running.
process.exit();
