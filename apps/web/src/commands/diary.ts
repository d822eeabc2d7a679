/** What was done by hand, with its times: a list that can be done again. */
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import type { Commands } from "./types.ts";
import { createStore } from "../state/store.ts";

type Diary = ReturnType<typeof createDiary>;

/** The most actions that are kept. */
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
    /** From now on so many cluster seconds pass in a second; 0: frozen. */
    pace(next: number, nowMs: number): void {
      pass(nowMs);
      speed = next;
    },
    note(action: ClusterAction, nowMs: number): void {
      pass(nowMs);
      // The list begins with its first action.
      if (actions.get().length === 0) clusterUs = 0;
      const timed = { atUs: Math.round(clusterUs), action };
      actions.set([...actions.get(), timed].slice(-ACTIONS_MAX));
    },
  };
}

/** The same commands; what they did is noted. */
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

/** Of the page's own cluster. */
export const diary = createDiary();
