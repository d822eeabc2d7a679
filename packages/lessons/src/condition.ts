/**
 * Conditions are the predicates on a cluster view that complete a lesson step. A condition can bind
 * names to the nodes, entries and requests that it matched, for use in later texts and steps.
 */
import type { ClusterView } from "@raftarium/observer";
import type { NameBindings, LessonContext } from "./names.ts";

/** The data on which a lesson step's condition is evaluated. */
export interface ConditionContext extends LessonContext {
  /** The cluster view at the start of the lesson step. */
  readonly start: ClusterView;
}

/** Returns the names that the condition binds if it holds, or null if it does not hold. */
export type Condition = (context: ConditionContext) => NameBindings | null;

export const always: Condition = () => ({});

/** Creates a condition that binds no names from a predicate. */
export function holds(predicate: (context: ConditionContext) => boolean): Condition {
  return (context) => (predicate(context) ? {} : null);
}

/**
 * Builds a condition's result. Returns null if there is no match; otherwise binds the match to the
 * name `as`, if given.
 */
export function bindName(
  match: NameBindings[string] | undefined,
  as: string | undefined,
): NameBindings | null {
  if (match === undefined) return null;
  return as === undefined ? {} : { [as]: match };
}

/** Holds if the lesson name `name` has been bound to a node, entry or request. */
export function isBound(name: string): Condition {
  return holds(({ names }) => names[name] !== undefined);
}

/** Holds if all conditions hold. Later conditions can use the names that earlier ones bind. */
export function all(...conditions: readonly Condition[]): Condition {
  return (context) => {
    let names: NameBindings = {};
    for (const condition of conditions) {
      const more = condition({ ...context, names: { ...context.names, ...names } });
      if (more === null) return null;
      names = { ...names, ...more };
    }
    return names;
  };
}

export function any(...conditions: readonly Condition[]): Condition {
  return (context) => {
    for (const condition of conditions) {
      const names = condition(context);
      if (names !== null) return names;
    }
    return null;
  };
}

export function not(condition: Condition): Condition {
  return holds((context) => condition(context) === null);
}
