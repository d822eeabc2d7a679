/** Records the user's actions with their cluster times, so that they can be replayed. */
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import type { Commands } from "./types.ts";
import { createStore } from "../state/store.ts";

type Diary = ReturnType<typeof createDiary>;

/** Older actions are dropped beyond this limit. */
const ACTIONS_MAX = 5000;

export function createDiary() {
  const actions = createStore<readonly TimedAction[]>([]);
  let speed = 0;
  let sinceMs = 0;
  let clusterUs = 0;
  const pass = (nowMs: number) => {
    clusterUs += Math.max(0, nowMs - sinceMs) * 1000 * speed;
    sinceMs = nowMs;
  };
  return {
    actions,
    /** Sets the rate of cluster time relative to wall-clock time. Zero means frozen. */
    pace(next: number, nowMs: number): void {
      pass(nowMs);
      speed = next;
    },
    note(action: ClusterAction, nowMs: number): void {
      pass(nowMs);
      // Timestamps are relative to the first recorded action.
      if (actions.get().length === 0) clusterUs = 0;
      const timed = { atUs: Math.round(clusterUs), action };
      actions.set([...actions.get(), timed].slice(-ACTIONS_MAX));
    },
  };
}

/** Wraps `commands` so that client requests and successful actions are recorded. */
export function noting(commands: Commands, diary: Diary): Commands {
  return {
    ...commands,
    async act(action) {
      const nowMs = performance.now();
      const result = await commands.act(action);
      if (result.ok) diary.note(action, nowMs);
      return result;
    },
    ask(request, signal) {
      diary.note({ kind: "request", request }, performance.now());
      return commands.ask(request, signal);
    },
  };
}

/** The action recorder for the live cluster. */
export const diary = createDiary();
