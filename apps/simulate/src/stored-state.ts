/** Keeps generated commands out of the state that a user's machine has stored on disk. */
import { parentPort } from "node:worker_threads";
import type { SimulatedStateMachine } from "@raftarium/machine-testing";
import { UsageError } from "@raftarium/system/command-line";

/** A thread's last message, which says that a new replica was not empty. */
export interface StoredStateReply {
  readonly kind: "stored state";
  readonly file: string;
  readonly index: number;
  /** True if this instance of the module had created no replica before. */
  readonly isFirstReplica: boolean;
}

/**
 * Returns a machine that ends its worker thread instead of creating a replica with stored state. An
 * exception would not stop the run, because the simulator catches those of the user's code.
 */
export function withEmptyReplicas(
  release: SimulatedStateMachine,
  file: string,
): SimulatedStateMachine {
  let isFirstReplica = true;
  return {
    ...release,
    create(nodeId) {
      const machine = release.create(nodeId);
      const index = machine.storedIndex?.() ?? 0;
      if (index > 0) {
        const reply: StoredStateReply = { kind: "stored state", file, index, isFirstReplica };
        // oxlint-disable-next-line unicorn/require-post-message-target-origin -- no browser's window
        parentPort!.postMessage(reply);
        // The replica stays open, because `close` may write.
        process.exit();
      }
      isFirstReplica = false;
      return machine;
    },
  };
}

/** Creates one more replica after a run, which ends the thread if it has that run's commands. */
export function probeSharedState(release: SimulatedStateMachine | undefined): void {
  if (release === undefined) return;
  try {
    release.create();
  } catch {
    // Only the run's own replicas decide its result.
  }
  probeSharedState(release.upgradeFrom);
}

export class StoredStateError extends UsageError {
  readonly isFirstReplica: boolean;

  /** @param hasRun true if the module was empty at first, and seeds have run since */
  constructor({ file, index, isFirstReplica }: StoredStateReply, hasRun: boolean) {
    const consequence = hasRun
      ? "The replicas share their state, which now contains generated commands, so do not start a node with it. " +
        "Numbered files are shared too, because each thread and each replay loads the module again."
      : "No command was applied to that state.";
    super(
      `expected a new replica of ${file} to be empty, found the stored index ${index}. ${consequence} ` +
        "Simulate a module that keeps its files in each replica's temporary dataDir, as in: " +
        "export default ({ dataDir }) => open(dataDir)",
    );
    this.isFirstReplica = isFirstReplica;
  }
}
