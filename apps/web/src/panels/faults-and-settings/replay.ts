/** Replays recorded actions at their original cluster times. */
import type { ActionFile } from "@raftarium/faults/action-file";
import { LEADER_WAIT_US, NodeMapping, needsLeader } from "@raftarium/faults/node-mapping";
import { leaderOf, type ClusterView } from "@raftarium/observer";
import type { ClusterCommands } from "../../commands/types.ts";
import { wait } from "../../base/wait.ts";

const POLL_MS = 20;

/**
 * Replays actions until all have ended or `signal` aborts, and returns a summary for the user. Step
 * actions run with the cluster frozen, as when they were recorded.
 */
export async function replayRecordedActions(
  { actions, nodeCount }: ActionFile,
  commands: ClusterCommands,
  getView: () => ClusterView,
  signal: AbortSignal,
): Promise<string> {
  const leaderId = (): number | null => leaderOf(getView())?.nodeId ?? null;
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve));
  /** Lets `durationUs` of cluster time pass, or less if `isOver`. Returns the time that has passed. */
  async function pass(durationUs: number, isOver = (): boolean => false): Promise<number> {
    let passedUs = 0;
    while (passedUs < durationUs && !signal.aborted && !isOver()) {
      const sinceMs = performance.now();
      await wait(POLL_MS);
      const { speed, frozen } = getView();
      if (!frozen) passedUs += (performance.now() - sinceMs) * 1000 * speed;
    }
    return passedUs;
  }
  const foundCount = getView().nodes.length;
  const mapping = new NodeMapping();
  const requests: Promise<void>[] = [];
  let firstFailure: string | undefined;
  let succeededCount = 0;
  let clusterUs = actions[0]?.atUs ?? 0;
  let isStepping = false;
  for (const { atUs, action: recorded } of actions) {
    if (isStepping && recorded.kind !== "step") {
      await commands.thaw();
      isStepping = false;
    }
    // No time passes between steps, except through the steps themselves.
    clusterUs += isStepping ? atUs - clusterUs : await pass(atUs - clusterUs);
    if (needsLeader(recorded)) await pass(LEADER_WAIT_US, () => leaderId() !== null);
    if (signal.aborted) break;
    const action = mapping.adapt(recorded, leaderId());
    if (action === null) continue;
    if (action.kind === "step" && !isStepping) {
      await commands.freeze();
      isStepping = true;
    }
    const done = commands.act(action).then(({ ok, message }) => {
      if (ok) succeededCount += 1;
      else firstFailure ??= message;
    });
    // Do not wait for a client request to finish before replaying the next action.
    if (action.kind === "request") requests.push(done);
    else await Promise.race([done, stopped]);
  }
  if (!signal.aborted) await Promise.race([Promise.all(requests), stopped]);
  return [
    signal.aborted && "The replay was stopped.",
    `${succeededCount} of ${actions.length} actions were replayed.`,
    (nodeCount ?? foundCount) !== foundCount &&
      `The recording began with ${nodeCount} nodes, but the replay with ${foundCount}.`,
    mapping.differences[0],
    firstFailure,
  ]
    .filter(Boolean)
    .join(" ");
}
