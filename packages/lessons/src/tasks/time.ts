/** Tasks that freeze time, let it run, or wait for the cluster. */
import { holds, type Condition } from "../condition.ts";
import type { Task } from "../task.ts";

const FREEZE_BUTTON = { kind: "button", name: "Freeze" } as const;

export const freeze: Task = {
  text: "Press Freeze to stop time.",
  isDone: holds(({ view }) => view.frozen),
  moves: () => [{ kind: "freeze" }],
  control: () => FREEZE_BUTTON,
  needs: ["freeze"],
  isOptional: true,
  isLatched: true,
};

export const unfreeze: Task = {
  text: "Press Unfreeze.",
  isDone: holds(({ view }) => !view.frozen),
  moves: () => [{ kind: "thaw" }],
  control: () => FREEZE_BUTTON,
  needs: ["freeze"],
  isOptional: true,
  isOrdered: true,
};

/**
 * Lets time run until `condition` holds. Without a condition, the task lasts until the step is
 * complete.
 */
export function waitUntil(what: string, condition?: Condition): Task {
  return {
    text: `Wait until ${what}.`,
    isDone: condition ?? (() => null),
    control: ({ view }) => (view.frozen ? FREEZE_BUTTON : null),
    needs: ["freeze"],
    isOptional: condition === undefined,
    isLatched: true,
    isOrdered: true,
  };
}

/** Like `waitUntil`, but the user advances frozen time one event at a time, or all at once. */
export function stepUntil(what: string, condition?: Condition): Task {
  return {
    ...waitUntil(what, condition),
    text: `Press Step, or hold N, until ${what}.`,
    needs: ["freeze", "step"],
    button: "Fast-forward",
    control: ({ view }) => (view.frozen ? { kind: "button", name: "Step" } : null),
  };
}
