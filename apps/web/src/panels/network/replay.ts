/** Does a list of actions again, each at its time in the cluster. */
import type { TimedAction } from "@raftarium/faults";
import type { Commands } from "../../commands/types.ts";
import { wait } from "../../state/wait.ts";

/** How time passes in the cluster now. */
export interface Pace {
  readonly speed: number;
  readonly frozen: boolean;
}

const TURN_MS = 20;

/**
 * Resolves with what was refused, at the end of the list or when `signal` aborts. Steps are done in
 * frozen time, as they were the first time.
 */
export async function replay(
  actions: readonly TimedAction[],
  commands: Commands,
  pace: () => Pace,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const refused: string[] = [];
  let clusterUs = actions[0]?.atUs ?? 0;
  let isStepping = false;
  for (const { atUs, action } of actions) {
    if (isStepping && action.kind !== "step") {
      await commands.thaw();
      isStepping = false;
    }
    while (clusterUs < atUs && !signal.aborted) {
      const sinceMs = performance.now();
      await wait(TURN_MS);
      const { speed, frozen } = pace();
      if (!frozen) clusterUs += (performance.now() - sinceMs) * 1000 * speed;
    }
    if (signal.aborted) break;
    if (action.kind === "step" && !isStepping) {
      await commands.freeze();
      isStepping = true;
    }
    // A client does not wait for its answer before the next thing is done.
    const done = commands.act(action);
    if (action.kind === "request") continue;
    const { ok, message } = await done;
    if (!ok) refused.push(message);
  }
  return refused;
}
