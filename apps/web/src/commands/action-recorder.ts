/** Records the user's actions with their cluster times, so that they can be replayed. */
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import type { ClusterCommands } from "./types.ts";
import { createStore } from "../base/store.ts";

type ActionRecorder = ReturnType<typeof createActionRecorder>;

/** The maximum number of recorded actions. Beyond it, the oldest are dropped. */
const ACTIONS_MAX = 5000;

export function createActionRecorder() {
  const actions = createStore<readonly TimedAction[]>([]);
  let nodeIds: readonly number[] = [];
  let hasBegun = false;
  let speed = 0;
  let sinceMs = 0;
  let clusterUs = 0;
  const advanceClock = (nowMs: number) => {
    clusterUs += Math.max(0, nowMs - sinceMs) * 1000 * speed;
    // A slow action is recorded after later ones, and must not set the clock back.
    sinceMs = Math.max(sinceMs, nowMs);
  };
  return {
    actions,
    /** Returns the nodes that the cluster had when the first action began. */
    initialNodeIds: (): readonly number[] => nodeIds,
    setNodeIds(current: readonly number[]): void {
      if (!hasBegun) nodeIds = current;
    },
    /** Notes that an action begins. It may change the membership before it is recorded. */
    begin(): void {
      hasBegun = nodeIds.length > 0;
    },
    /** Sets the rate of cluster time relative to wall-clock time. Zero means frozen. */
    setSpeed(next: number, nowMs: number): void {
      advanceClock(nowMs);
      speed = next;
    },
    record(action: ClusterAction, nowMs: number): void {
      advanceClock(nowMs);
      // Timestamps are relative to the first recorded action.
      if (actions.get().length === 0) clusterUs = 0;
      const timed = { atUs: Math.round(clusterUs), action };
      actions.set([...actions.get(), timed].slice(-ACTIONS_MAX));
    },
  };
}

/** Wraps `commands` so that client requests and successful actions are recorded. */
export function withRecording(
  commands: ClusterCommands,
  recorder: ActionRecorder,
): ClusterCommands {
  return {
    ...commands,
    async act(action, options) {
      const nowMs = performance.now();
      recorder.begin();
      const result = await commands.act(action, options);
      if (result.ok) recorder.record(action, nowMs);
      return result;
    },
    sendRequest(request, signal) {
      recorder.record({ kind: "request", request }, performance.now());
      return commands.sendRequest(request, signal);
    },
  };
}

/** The action recorder for the live cluster. */
export const actionRecorder = createActionRecorder();

/** Holds the controller of the running replay of an action file, which outlives its panel. */
export const runningReplay = createStore<AbortController | null>(null);
