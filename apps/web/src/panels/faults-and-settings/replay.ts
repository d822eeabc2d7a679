/** Replays recorded actions at their original cluster times. */
import type { TimedAction } from "@raftarium/faults";
import type { ClusterCommands } from "../../commands/types.ts";
import { wait } from "../../base/wait.ts";

/** The cluster's current speed and whether it is frozen. */
export interface ClusterSpeed {
  readonly speed: number;
  readonly frozen: boolean;
}

const POLL_MS = 20;

/**
 * Replays actions until the list ends or `signal` aborts, and returns the messages of those that
 * were rejected. Step actions run with the cluster frozen, as when they were recorded.
 */
export async function replayRecordedActions(
  actions: readonly TimedAction[],
  commands: ClusterCommands,
  getSpeed: () => ClusterSpeed,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const rejections: string[] = [];
  let clusterUs = actions[0]?.atUs ?? 0;
  let isStepping = false;
  for (const { atUs, action } of actions) {
    if (isStepping && action.kind !== "step") {
      await commands.thaw();
      isStepping = false;
    }
    while (clusterUs < atUs && !signal.aborted) {
      const sinceMs = performance.now();
      await wait(POLL_MS);
      const { speed, frozen } = getSpeed();
      if (!frozen) clusterUs += (performance.now() - sinceMs) * 1000 * speed;
    }
    if (signal.aborted) break;
    if (action.kind === "step" && !isStepping) {
      await commands.freeze();
      isStepping = true;
    }
    // Do not wait for a client request to finish before replaying the next action.
    const done = commands.act(action);
    if (action.kind === "request") continue;
    const { ok, message } = await done;
    if (!ok) rejections.push(message);
  }
  return rejections;
}
